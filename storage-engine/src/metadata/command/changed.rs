//! Which commands a write fence and a rehearsal concern.

use super::{Command, FeedCommand, LifecycleCommand, Write};

/// What a command changes, as far as a fence is concerned.
pub(crate) enum Changed {
    /// Only the store's own bookkeeping.
    Nothing,
    /// A bucket or an object.
    Data,
    /// Documents of these kinds.
    Documents(Vec<String>),
}

impl Changed {
    pub(crate) fn by(command: &Command) -> Self {
        match command.innermost() {
            Command::PutDocument { kind, .. } => Self::Documents(vec![kind.clone()]),
            Command::WriteBatch(writes) => {
                let kind_of = |write: &Write| match write {
                    Write::Document(document) => Some(document.kind.clone()),
                    _ => None,
                };
                writes
                    .iter()
                    .map(kind_of)
                    .collect::<Option<_>>()
                    .map_or(Self::Data, Self::Documents)
            }
            Command::BucketFeed(_, command) => match **command {
                FeedCommand::Configure { .. }
                | FeedCommand::Follow { .. }
                | FeedCommand::FollowExactly { .. }
                | FeedCommand::SetClass { .. }
                | FeedCommand::SetId { .. } => Self::Data,
                _ => Self::Nothing,
            },
            Command::Lifecycle(
                LifecycleCommand::Set { .. }
                | LifecycleCommand::Remove { .. }
                | LifecycleCommand::Expire(_),
            )
            | Command::OpenBucket { .. }
            | Command::SealBucket { .. }
            | Command::TakeName { .. }
            | Command::SetVersioning { .. }
            | Command::SetBucket { .. }
            | Command::PutVersion(_)
            | Command::CopyVersion(_)
            | Command::RestoreVersion(_)
            | Command::Extended(_)
            | Command::DeleteVersion { .. }
            | Command::DeleteGoverned { .. }
            | Command::BeginUpload(_)
            | Command::PutPart(_)
            | Command::CompleteUpload(_)
            | Command::DropPrefix { .. }
            | Command::DropUpTo(_)
            | Command::DropOnce(_)
            | Command::SetAttribute(_)
            | Command::ImportAttribute(_) => Self::Data,
            _ => Self::Nothing,
        }
    }
}

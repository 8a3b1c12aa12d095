//! A member never opens as if nothing had happened after its log has lost a command.

use std::path::Path;

use super::document;
use super::harness::{Member, founded};
use crate::documents::PutDocument;
use crate::drive::testing::{ROOT, engine_config, small_limits};
use crate::engine::{EngineConfig, OpenError};
use crate::limits::Limits;
use crate::start::{self, Load};

#[test]
fn a_start_that_accepts_a_loss_and_is_interrupted_does_not_hide_it() {
    let member = Member::leading(founded(), 2);
    for number in 0..100 {
        let bytes = Some(vec![7; 200].into());
        let put = PutDocument { bytes, ..document(&format!("document-{number:03}"), Some(0)) };
        member.run(member.engine.put_document(put)).expect("written");
    }
    let world = member.world.after_kill();
    let lost = b"document-010";
    let segments = Path::new(ROOT).join("seg");
    for path in world.disk.names().into_iter().filter(|path| path.starts_with(&segments)) {
        world.disk.change(&path, |bytes| {
            if let Some(at) = bytes.windows(lost.len()).position(|window| window == lost) {
                bytes[at] ^= 1;
            }
        });
    }

    // With so little memory, a replay wants to take checkpoints after the gap.
    let limits = Limits { checkpoint_bytes: 4 << 10, overlay_max: 8 << 10, ..small_limits() };
    let config = EngineConfig { accept_loss: true, ..engine_config(limits) };
    let loaded = start::load(Load::of(world.ports.clone(), config)).expect("loads");
    assert!(!loaded.losses.is_empty());
    assert!(matches!(Member::open(world.after_kill()), Err(OpenError::Lost(_))));
}

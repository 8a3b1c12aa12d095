//! `coffer bucket logging` and `coffer bucket inventory`.

use clap::{Args, Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::date_time;
use coffer_mgmt_api::{
    BucketSettingName, DeleteInventory, DeleteLogging, INVENTORY_FIELDS, InventoryState,
    LogKeyFormat, SetInventory, SetLogging,
};
use coffer_types::BucketName;

use super::{BucketArg, settings};
use crate::prompt::Confirmation;
use crate::remote::session::{Run, Session};
use crate::remote::{dry_run, lists};
use crate::table::{details, optional, table};

#[derive(Subcommand)]
pub(crate) enum LoggingCommand {
    /// Show where the access log goes, and whether its delivery fails
    Show(BucketArg),
    /// Log the bucket's S3 requests; the log is written with your permissions
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        to: DestinationArgs,
        /// Put the log objects below ACCOUNT/REGION/BUCKET/YEAR/MONTH/DAY/
        #[arg(long, value_name = "DATE")]
        partition_by: Option<Partition>,
    },
    /// Stop logging; delivered logs are kept
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Partition {
    EventTime,
    DeliveryTime,
}

#[derive(Args)]
pub(crate) struct DestinationArgs {
    /// Destination bucket
    #[arg(long, value_name = "BUCKET", value_parser = crate::values::bucket)]
    to_bucket: BucketName,
    /// Prefix of the keys in the destination
    #[arg(long, value_name = "PREFIX")]
    to_prefix: Option<String>,
}

#[derive(Subcommand)]
pub(crate) enum InventoryCommand {
    /// List the bucket's inventories, with their last reports and errors
    List(BucketArg),
    /// Add or replace an inventory and start its first report, with your permissions
    Set(InventoryArgs),
    /// Delete an inventory; delivered reports are kept
    #[command(arg = dry_run::flag())]
    Delete {
        #[command(flatten)]
        bucket: BucketArg,
        /// Inventory ID
        id: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct InventoryArgs {
    #[command(flatten)]
    bucket: BucketArg,
    /// Inventory ID
    id: String,
    #[command(flatten)]
    to: DestinationArgs,
    /// List only keys with this prefix
    #[arg(long)]
    prefix: Option<String>,
    /// Write a report each week instead of each day
    #[arg(long)]
    weekly: bool,
    /// Include noncurrent versions and delete markers
    #[arg(long)]
    all_versions: bool,
    /// Save the inventory, but write no reports
    #[arg(long)]
    disabled: bool,
    /// Optional columns, separated by commas
    #[arg(long, value_delimiter = ',', value_parser = INVENTORY_FIELDS, default_values = INVENTORY_FIELDS)]
    fields: Vec<String>,
    /// Keep the columns of the existing inventory, too
    #[arg(long)]
    add: bool,
}

impl Run for LoggingCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::Show(BucketArg { name }) => show_logging(session, &name),
            Self::Set { bucket: BucketArg { name }, to, partition_by } => {
                let key_format = match partition_by {
                    None => LogKeyFormat::Simple,
                    Some(Partition::EventTime) => LogKeyFormat::EventTime,
                    Some(Partition::DeliveryTime) => LogKeyFormat::DeliveryTime,
                };
                let to_prefix = to.to_prefix.unwrap_or_default();
                let request = SetLogging { to_bucket: to.to_bucket, to_prefix, key_format };
                session.call(&name, &request)?;
                session.report(&request, &format!("Enabled the access log of bucket {name}."))
            }
            Self::Delete { bucket: BucketArg { name }, .. } if session.is_dry_run() => {
                let state = settings::read(session, &name, BucketSettingName::Logging)?.logging;
                let logging = state.unwrap_or_default().configuration;
                let items = logging
                    .iter()
                    .map(|it| format!("delivery to {}/{}", it.to_bucket, it.to_prefix));
                session.would_delete_items(
                    format!("the logging configuration of bucket {name}"),
                    items.collect(),
                )
            }
            Self::Delete { bucket: BucketArg { name }, confirmation } => {
                confirmation.ask(&format!("Stop logging requests to bucket {name}?"))?;
                session.call(&name, &DeleteLogging {})?;
                session.report_deleted("the logging configuration of bucket", name.as_str())
            }
        }
    }
}

fn show_logging(session: &Session, name: &BucketName) -> Result<(), Failure> {
    let state =
        settings::read(session, name, BucketSettingName::Logging)?.logging.unwrap_or_default();
    let Some(logging) = &state.configuration else {
        return session.report(&state, &format!("Bucket {name} has no access log."));
    };
    let key_format = match logging.key_format {
        LogKeyFormat::Simple => "simple",
        LogKeyFormat::EventTime => "partitioned by event time",
        LogKeyFormat::DeliveryTime => "partitioned by delivery time",
    };
    session.print(&state, || {
        details([
            ("Destination", format!("{}/{}", logging.to_bucket, logging.to_prefix)),
            ("Key format", key_format.to_owned()),
            ("Delivery error", optional(state.error.as_ref())),
        ])
    })
}

impl Run for InventoryCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List(BucketArg { name }) => {
                let settings = settings::read(session, &name, BucketSettingName::Inventory)?;
                let list = settings.inventory.unwrap_or_default();
                let head = ["ID", "DESTINATION", "SCHEDULE", "LAST REPORT", "ERROR"];
                session.print(&list, || table(head, list.inventories.iter().map(row)))
            }
            Self::Set(args) => args.run(session),
            Self::Delete { bucket: BucketArg { name }, id, .. } if session.is_dry_run() => {
                let missing = || Failure::failed(format!("bucket {name} has no inventory {id:?}"));
                find_inventory(session, &name, &id)?.ok_or_else(missing)?;
                session.would_delete(format!("inventory {id} of bucket {name}"))
            }
            Self::Delete { bucket: BucketArg { name }, id, confirmation } => {
                confirmation.ask(&format!("Delete inventory {id} of bucket {name}?"))?;
                session.call(&name, &DeleteInventory { id: id.clone() })?;
                session.report_deleted("inventory", &id)
            }
        }
    }
}

impl InventoryArgs {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let request = SetInventory {
            id: self.id,
            to_bucket: self.to.to_bucket,
            to_prefix: self.to.to_prefix.unwrap_or_default(),
            to_account: None,
            prefix: self.prefix.unwrap_or_default(),
            weekly: self.weekly,
            all_versions: self.all_versions,
            disabled: self.disabled,
            fields: self.fields,
        };
        session.edit(|| set_inventory(session, &self.bucket.name, request.clone(), self.add))
    }
}

fn set_inventory(
    session: &Session,
    name: &BucketName,
    mut request: SetInventory,
    add: bool,
) -> Result<(), Failure> {
    let old = find_inventory(session, name, &request.id);
    let old = old.map(|inventory| inventory.map(|it| it.fields).unwrap_or_default());
    let old = if add { Some(old?) } else { old.ok() };
    if add {
        let new = std::mem::replace(&mut request.fields, old.clone().unwrap_or_default());
        lists::add(&mut request.fields, new);
    }
    session.call(name, &request)?;
    let dropped = old.map(|old| lists::dropped(&old, &request.fields, String::clone));
    lists::report_dropped("column", dropped, Some("--add"));
    session.report(&request, &format!("Set inventory {} of bucket {name}.", request.id))
}

fn find_inventory(
    session: &Session,
    name: &BucketName,
    id: &str,
) -> Result<Option<SetInventory>, Failure> {
    let list = settings::read(session, name, BucketSettingName::Inventory)?.inventory;
    let mut all = list.unwrap_or_default().inventories.into_iter().map(|it| it.configuration);
    Ok(all.find(|inventory| inventory.id == id))
}

fn row(state: &InventoryState) -> [String; 5] {
    let inventory = &state.configuration;
    let schedule = if inventory.weekly { "weekly" } else { "daily" };
    [
        inventory.id.clone(),
        format!("{}/{}", inventory.to_bucket, inventory.to_prefix),
        if inventory.disabled { "disabled" } else { schedule }.to_owned(),
        optional(state.delivered_at.map(date_time)),
        optional(state.error.as_ref()),
    ]
}

//! What the offline check says about bytes in a tier.

use super::*;
use crate::metadata::command::TierCommand;
use crate::metadata::rows::ExtentRun;
use crate::model::PieceId;
use crate::start::versions::check_run;
use crate::start::{CheckReport, DrivesBySlot, Load, load};

#[test]
fn a_piece_that_awaits_its_removal_does_not_pass_the_check() {
    let world = TestWorld::new();
    let store = opened(&world);
    let group = store.data_groups().next().expect("there is one");
    let commands = [
        TierCommand::Configure { revision: 1, is_open: true, confirmed: None },
        TierCommand::Reserve { nonce: 7, lens: vec![10] },
        TierCommand::Abandon,
    ];
    let [_, reserved_at, _] = commands.map(|command| {
        let command = Command::Tier(5, Box::new(command));
        let applied = world.runtime.run(store.propose_for_position(group, command, Vec::new()));
        applied.expect("applied").index
    });
    world.runtime.run(close(&store)).expect("it closes");
    drop(store);

    let loaded = load(Load::of(world.ports.clone(), config())).expect("it loads");
    let drives = DrivesBySlot::of(&loaded).expect("read");
    let (_, view) = loaded.states.views().find(|(id, _)| *id == group).expect("it has a view");
    let run = ExtentRun { extent: PieceId::at(group, reserved_at, 0), offset: 0, len: 10 };
    let checked = check_run(&drives, (group, &view), &run, &mut CheckReport::default());
    assert_eq!(checked, Err("its file in a tier is marked as deleted".to_owned()));
}

//! Decides whether a node that is not a member founds a cluster, joins one, or waits.
//!
//! Only the first peer founds, and only when every other peer responds, is empty and names the same
//! peers, no member has announced itself, and nothing shows an earlier store. Nothing here writes to
//! a drive.

use std::collections::BTreeSet;

use coffer_storage_engine::engine::membership::Invitation;
use coffer_storage_engine::ports::network::{NetworkError, Peer};

use super::announcements::{Announcements, LISTEN_FOR};
use super::client::{Client, Survey, advice, check_versions, members};
use super::protocol::{Candidate, Greeting, Introduction, Request};
use super::waiting::Waiting;
use crate::config::{NODES_MIN, NodeConfig};
use crate::error::StartError;

pub(crate) enum Discovered {
    Found,
    Join(Invitation),
}

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Found,
    Join(Peer),
    Wait(String),
}

/// Greets the peers, and responds to their greetings, for as long as it takes.
pub(crate) async fn discover(
    client: &Client,
    config: &NodeConfig,
    has_store: bool,
    announcements: &Announcements,
) -> Result<Discovered, StartError> {
    if has_store && !config.is_first_peer() {
        return Err(StartError::NotFirstPeer(config.advertise.clone()));
    }
    let greeting = &Greeting::Waiting(candidate(config, has_store));
    announcements.during(Some(greeting), search(client, config, has_store, announcements)).await
}

fn candidate(config: &NodeConfig, has_store: bool) -> Candidate {
    let NodeConfig { peers, advertise, max_level, .. } = config.clone();
    Candidate { advertise, peers, has_store, max_level }
}

async fn search(
    client: &Client,
    config: &NodeConfig,
    has_store: bool,
    announcements: &Announcements,
) -> Result<Discovered, StartError> {
    let mut waiting = Waiting::new(&client.world);
    let listens_until = client.world.clock.monotonic() + LISTEN_FOR;
    loop {
        let has_listened = client.world.clock.monotonic() >= listens_until;
        let addresses = config.other_peers().chain(announcements.addresses()).collect();
        let survey = client.survey(addresses, None).await;
        let reason = match decide(config, has_store, &survey)? {
            Decision::Found if has_store || has_listened => return Ok(Discovered::Found),
            Decision::Found => "the members of an existing cluster to announce themselves".into(),
            Decision::Join(leader) => match client.call(&leader, &Request::Invite).await {
                Ok(invitation) => return Ok(Discovered::Join(invitation)),
                Err(error) => format!("the leader {} ({})", leader.address, advice(&error)),
            },
            Decision::Wait(reason) => reason,
        };
        waiting.retry_after(reason).await;
    }
}

fn decide(config: &NodeConfig, has_store: bool, survey: &Survey) -> Result<Decision, StartError> {
    if let Some((address, first)) = members(survey).next() {
        if has_store {
            return Err(StartError::OtherCluster(address.clone()));
        }
        if let Some((other, _)) = members(survey).find(|(_, other)| other.store != first.store) {
            return Ok(Decision::Wait(format!(
                "the peers to agree: {address} and {other} belong to different clusters; name the \
                 nodes of one in cluster.peers"
            )));
        }
        check_versions(survey)?;
        StartError::check_level(first.level, config.max_level)?;
        let led = members(survey).map(|(_, member)| member).filter(|one| one.leader.is_some());
        let leader = led.max_by_key(|member| member.term).and_then(Introduction::leader_peer);
        let no_leader = || Decision::Wait(format!("the cluster of {address} to elect a leader"));
        return Ok(leader.map_or_else(no_leader, Decision::Join));
    }
    // A node that is not among its peers only wants to join, for which one of them is enough.
    if config.peers.contains(&config.advertise) && survey.len() + 1 < NODES_MIN {
        return Err(StartError::TooFewPeers(survey.len() + 1));
    }
    let describe = |(address, greeting): (&String, &Result<Greeting, NetworkError>)| {
        let obstacle = match greeting {
            Ok(Greeting::Waiting(other)) => obstacle(config, address, other)?,
            Ok(Greeting::Member(_)) => return None,
            Err(error) => advice(error),
        };
        Some(format!("{address} ({obstacle})"))
    };
    let obstacles: Vec<_> = survey.iter().filter_map(describe).collect();
    Ok(match config.peers.first() {
        None => return Err(StartError::TooFewPeers(0)),
        Some(_) if !obstacles.is_empty() => Decision::Wait(obstacles.join(", ")),
        Some(first) if *first == config.advertise => match &config.earlier_store {
            Some(sign) if !has_store => Decision::Wait(format!(
                "a member of the earlier cluster: no node has a store, but {sign}. Mount the disks \
                 and restart; to found a new cluster, set create_store to true for one start"
            )),
            _ => Decision::Found,
        },
        Some(first) => Decision::Wait(format!("{first} to found the cluster")),
    })
}

/// Why no cluster can be founded with the node at this address.
fn obstacle(config: &NodeConfig, address: &str, other: &Candidate) -> Option<String> {
    let set = |peers: &[String]| peers.iter().cloned().collect::<BTreeSet<_>>();
    if other.has_store && config.is_first_peer() {
        Some("it has a store, but only the first peer may; stores cannot be merged".to_owned())
    } else if other.peers.first() != config.peers.first() || set(&other.peers) != set(&config.peers)
    {
        let theirs = other.peers.join(",");
        Some(format!("its peers differ: {theirs}; give all nodes the same cluster.peers"))
    } else if other.advertise != address {
        Some(format!("it calls itself {}; set its cluster.advertise to {address}", other.advertise))
    } else if other.max_level < config.max_level && config.is_first_peer() {
        Some("it runs an older version; upgrade it".to_owned())
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::ports::network::MemberId;
    use coffer_storage_engine::replica::PREVIOUS_LEVEL;
    use coffer_types::{ClusterId, NodeId, StoreId};

    use super::*;
    use crate::membership::protocol::{Condition, Contact, Introduction, Standing};

    /// Addresses are single letters.
    fn config(advertise: &str, peers: &str) -> NodeConfig {
        NodeConfig::new(peers.chars().map(String::from).collect(), advertise.to_owned())
    }

    fn empty(advertise: &str, peers: &str) -> Greeting {
        Greeting::Waiting(candidate(&config(advertise, peers), false))
    }

    fn member(store: u8, level: u32) -> Greeting {
        let node = NodeId::from_bytes([1; 16]);
        Greeting::Member(Introduction {
            id: MemberId { cluster: ClusterId::from_bytes([store; 16]), node },
            advertise: "b".to_owned(),
            store: StoreId::from_bytes([store; 16]),
            level,
            term: 1,
            applied: 1,
            condition: Condition::Working,
            leader: Some(Contact { node, address: "d".to_owned() }),
            standing: Standing::Unknown,
        })
    }

    fn survey(b: Greeting, c: Result<Greeting, NetworkError>) -> Survey {
        Survey::from([("b".to_owned(), Ok(b)), ("c".to_owned(), c)])
    }

    #[test]
    fn only_the_first_peer_founds() {
        let found = survey(empty("b", "abc"), Ok(empty("c", "acb")));
        assert_eq!(decide(&config("a", "abc"), true, &found).unwrap(), Decision::Found);
        let found = survey(empty("b", "bac"), Ok(empty("c", "bac")));
        let expected = Decision::Wait("b to found the cluster".to_owned());
        assert_eq!(decide(&config("a", "bac"), false, &found).unwrap(), expected);
    }

    #[test]
    fn a_node_that_has_had_a_store_joins_but_founds_no_empty_cluster() {
        let first = NodeConfig { earlier_store: Some("a marker".to_owned()), ..config("a", "abc") };
        let all_empty = survey(empty("b", "abc"), Ok(empty("c", "abc")));
        let decision = decide(&first, false, &all_empty);
        assert!(matches!(decision, Ok(Decision::Wait(why)) if why.contains("a marker")));
        assert_eq!(decide(&first, true, &all_empty).unwrap(), Decision::Found);
        let running = survey(member(1, PREVIOUS_LEVEL), Ok(empty("c", "abc")));
        assert!(matches!(decide(&first, false, &running), Ok(Decision::Join(_))));
    }

    #[test]
    fn any_doubt_prevents_founding() {
        let older = NodeConfig { max_level: 0, ..config("c", "abc") };
        for (third, word) in [
            (Err(NetworkError::Unreachable(String::new())), "UDP"),
            (Err(NetworkError::NotListening), "starting"),
            (Err(NetworkError::WrongKey), "key_file"),
            (Ok(empty("c", "cab")), "peers differ"),
            (Ok(empty("c", "abcd")), "peers differ"),
            (Ok(empty("b", "abc")), "calls itself b"),
            (Ok(Greeting::Waiting(candidate(&config("c", "abc"), true))), "has a store"),
            (Ok(Greeting::Waiting(candidate(&older, false))), "upgrade"),
        ] {
            let decision = decide(&config("a", "abc"), false, &survey(empty("b", "abc"), third));
            assert!(matches!(&decision, Ok(Decision::Wait(why)) if why.contains(word)), "{word}");
        }
    }

    #[test]
    fn one_member_is_enough_to_join_but_not_for_a_store_or_an_older_version() {
        let first = config("a", "abc");
        let found = |level| survey(member(1, level), Err(NetworkError::Closed));
        assert!(
            matches!(decide(&first, false, &found(PREVIOUS_LEVEL)), Ok(Decision::Join(to)) if to.address == "d")
        );
        assert!(matches!(
            decide(&first, true, &found(PREVIOUS_LEVEL)),
            Err(StartError::OtherCluster(_))
        ));
        assert!(matches!(decide(&first, false, &found(u32::MAX)), Err(StartError::TooOld { .. })));
        let too_old = decide(&first, false, &found(PREVIOUS_LEVEL - 1));
        assert!(matches!(too_old, Err(StartError::PeerTooOld(address)) if address == "b"));
        let two_clusters = survey(member(1, 1), Ok(member(2, 1)));
        assert!(matches!(decide(&first, false, &two_clusters), Ok(Decision::Wait(_))));
    }
}

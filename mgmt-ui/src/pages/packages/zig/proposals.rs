//! Proposed aliases: users vote on them, and an administrator decides.

use coffer_mgmt_api::{CloseAliasProposal, ListAliasProposals, ProposeAlias, VoteOnAliasProposal};
use coffer_package_types::{AliasProposal, Vote};
use leptos::prelude::*;

use crate::pages::packages::scope::Scope;
use crate::pages::packages::{cells, repositories};
use crate::parts::{self, Input};
use crate::session::Session;
use crate::text;

pub(super) fn card(scope: Scope) -> AnyView {
    let may_decide = repositories::allows(scope.repository(), |it| it.may_administer);
    let table = parts::loaded(scope.follow(ListAliasProposals {}), move |open| {
        let columns = vec![("", text::alias()), ("", text::votes()), ("unseen", text::change())];
        let rows = open.proposals.iter().map(|proposal| {
            let about = format!("{}\n{}", text::proposed_by(&proposal.by), proposal.reason);
            parts::row(vec![
                cells::two_lines(
                    &format!("{} → {}", proposal.alias, proposal.package),
                    about.trim_end(),
                ),
                parts::datum("", text::vote_counts(proposal.votes_for, proposal.votes_against)),
                parts::cell("acts", buttons(scope, proposal, may_decide.get())),
            ])
        });
        cells::table_or(text::no_proposals(), columns, rows.collect())
    });
    let propose = scope
        .may::<ProposeAlias>()
        .then(|| scope.dialog_button(text::alias_propose(), "", move || form(scope)));
    parts::card("", text::proposals(), propose.into_any(), table)
}

fn buttons(scope: Scope, proposal: &AliasProposal, may_decide: bool) -> AnyView {
    let (id, alias) = (proposal.id, &proposal.alias);
    let vote = |label, vote| {
        scope.send_button(label, alias, scope.request(&VoteOnAliasProposal { id, vote }))
    };
    let close = |label, effect, accept| {
        scope.confirm_button(
            label,
            alias,
            effect,
            scope.request(&CloseAliasProposal { id, accept }),
        )
    };
    let mut buttons = match proposal.own_vote {
        _ if !scope.may::<VoteOnAliasProposal>() => Vec::new(),
        Some(_) => vec![vote(text::vote_withdraw(), None)],
        None => vec![
            vote(text::vote_for(), Some(Vote::Up)),
            vote(text::vote_against(), Some(Vote::Down)),
        ],
    };
    if may_decide {
        buttons.push(close(
            text::proposal_accept(),
            text::proposal_accept_effect(alias, &proposal.package),
            true,
        ));
        buttons.push(close(text::proposal_reject(), text::proposal_close_effect(), false));
    } else if Session::get().me.with(|me| me.as_ref().is_some_and(|me| me.name == proposal.by)) {
        buttons.push(close(text::delete(), text::proposal_close_effect(), false));
    }
    buttons.into_any()
}

fn form(scope: Scope) -> AnyView {
    let mut prompt = scope.prompt(text::alias_propose());
    let alias = prompt.field(Input::new("alias", text::alias()), "");
    let package =
        prompt.field(Input::new("package", text::package()).help(text::zig_package_help()), "");
    let reason = prompt.field(Input::optional("reason", text::reason()), "");
    let request = move || {
        scope.request(&ProposeAlias {
            alias: alias.trimmed(),
            package: package.trimmed(),
            reason: reason.trimmed(),
        })
    };
    prompt.view(text::propose(), Box::new(request))
}

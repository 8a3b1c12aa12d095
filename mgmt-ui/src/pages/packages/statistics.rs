//! A repository's downloads and searches.

use coffer_mgmt_api::GetRepositoryUsage;
use coffer_package_types::{QueryCount, RepositoryUsage, TopPackage};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::{cells, download_chart};
use crate::address::Address;
use crate::parts::{self, Mood};
use crate::{format, live, text};

pub(super) fn view(repository: RepositoryName) -> AnyView {
    let (address, name) = (Address::get(), repository.clone());
    let usage = live::follow_on_demand(move || {
        let days = address.value("days").and_then(|days| days.parse().ok());
        (name.clone(), GetRepositoryUsage { days })
    });
    let periods = vec![
        ("7".to_owned(), text::last_days(7)),
        (String::new(), text::last_days(30)),
        ("90".to_owned(), text::last_days(90)),
    ];
    vec![
        parts::within("filters", parts::filter_among("days", text::range(), periods)),
        parts::loaded(usage, move |usage| cards(&repository, usage)),
    ]
    .into_any()
}

fn cards(repository: &RepositoryName, usage: RepositoryUsage) -> AnyView {
    let figure = |title, count| {
        parts::card(
            "c3",
            title,
            ().into_any(),
            parts::data("in fig", format::count(count).into_any()),
        )
    };
    let off = (!usage.enabled).then(|| parts::badge(Mood::Warning, text::statistics_off()));
    let cards = vec![
        figure(text::downloads(), download_chart::sum(&usage.days)),
        figure(text::downloads_ever(), usage.total_downloads),
        figure(text::searches(), usage.searches),
        figure(text::empty_searches(), usage.empty_searches),
        parts::card(
            "c12",
            text::downloads_per_day(),
            off.into_any(),
            download_chart::view(&usage.days),
        ),
        packages(repository, usage.top_packages),
        queries(text::top_queries(), usage.top_queries),
        queries(text::empty_queries(), usage.empty_queries),
    ];
    parts::within("grid", cards.into_any())
}

fn packages(repository: &RepositoryName, packages: Vec<TopPackage>) -> AnyView {
    let row = |TopPackage { name, total, recent }| {
        parts::row(vec![
            parts::cell("wrap", cells::package_link(repository, &name)),
            parts::datum("r", format::count(recent)),
            parts::datum("r", format::count(total)),
        ])
    };
    let columns = vec![("", text::name()), ("r", text::last_days(7)), ("r", text::all_time())];
    let table =
        cells::table_or(text::no_downloads(), columns, packages.into_iter().map(row).collect());
    parts::card("c12", text::top_packages(), ().into_any(), table)
}

fn queries(title: String, queries: Vec<QueryCount>) -> AnyView {
    let row = |QueryCount { query, count }| {
        parts::row(vec![parts::datum("wrap", query), parts::datum("r", format::count(count))])
    };
    let columns = vec![("", text::query()), ("r", text::searches())];
    let table =
        cells::table_or(text::no_queries(), columns, queries.into_iter().map(row).collect());
    parts::card("c6", title, ().into_any(), table)
}

//! Tests of routing.

use super::*;

const ROUTES: [(Method, &str); 6] = [
    (Method::Get, "/{a}/{b}"),
    (Method::Get, "/{a}/latest"),
    (Method::Get, "/v1/{b}"),
    (Method::Put, "/{a}/{b}"),
    (Method::Head, "/{a}/latest"),
    (Method::Get, "/"),
];

fn router(order: impl Iterator<Item = usize>) -> Router {
    let mut router = Router::default();
    for at in order {
        router.add(ROUTES[at].0, &PathPattern::parse(ROUTES[at].1).unwrap(), at).unwrap();
    }
    router
}

fn segments(path: &str) -> Vec<String> {
    path.split('/').skip(1).map(str::to_owned).collect()
}

#[test]
fn the_leftmost_literal_wins_in_any_order() {
    for router in [router(0..6), router((0..6).rev())] {
        for (method, path, route) in [
            ("GET", "/x/y", 0),
            ("GET", "/x/latest", 1),
            ("GET", "/v1/latest", 2),
            ("PUT", "/v1/latest", 3),
            ("HEAD", "/x/latest", 4),
            ("HEAD", "/v1/latest", 2),
            ("GET", "", 5),
            ("GET", "/", 5),
        ] {
            assert_eq!(
                router.find(method, &segments(path)).unwrap().route,
                route,
                "{method} {path}"
            );
        }
    }
}

#[test]
fn requests_without_a_route_are_told_apart() {
    let router = router(0..6);
    for path in ["/x", "/x/", "/x/y/", "//y"] {
        assert_eq!(router.find("GET", &segments(path)), Err(NoRoute::NotFound), "{path}");
    }
    let allowed = vec![Method::Get, Method::Head, Method::Put];
    assert_eq!(router.find("TRACE", &segments("/x/y")), Err(NoRoute::MethodNotAllowed { allowed }));
}

#[test]
fn fields_are_not_decoded_again_and_can_be_filled_back() {
    let matched = router(0..1).find("GET", &["a/b".into(), "%41 ".into()]).unwrap();
    assert_eq!(
        (matched.fields["a"].as_str(), matched.fields["b"].as_str()),
        (Some("a/b"), Some("%41 "))
    );
    assert_eq!(
        PathPattern::parse("/{a}/{b}").unwrap().fill(&matched.fields).unwrap(),
        "/a%2Fb/%2541%20"
    );
}

#[test]
fn bad_and_ambiguous_patterns_are_rejected() {
    for source in [
        "a",
        "/a/",
        "/a//b",
        "/..",
        "/{a}x",
        "/{a}/{a}",
        "/{event}",
        "/{a?}",
        "/a?b",
        &"/a".repeat(33),
    ] {
        assert!(PathPattern::parse(source).is_err(), "{source}");
    }
    let renamed = PathPattern::parse("/{other}/latest").unwrap();
    assert_eq!(router(0..6).add(Method::Get, &renamed, 6), Err(Ambiguous { other: 1 }));
}

//! Quoting, and the steps of a snippet. `tests/console/connect.mjs` runs snippets against a server.

use super::*;

#[test]
fn literals_follow_the_rules_of_each_language() {
    let text = "a\"\\u\n\té😀";
    assert_eq!(quoted(text, Syntax::PythonOrGo), r#""a\"\\u\n\U00000009\U000000e9\U0001f600""#);
    assert_eq!(quoted(text, Syntax::JavaScriptOrRust), r#""a\"\\u\n\u{9}\u{e9}\u{1f600}""#);
    assert_eq!(quoted(text, Syntax::Java), r#""a\"\\u\n\u0009\u00e9\ud83d\ude00""#);
}

#[test]
fn every_snippet_has_the_connection_and_only_the_allowed_steps() {
    let (s3, region) = ("https://s3.example.com".to_owned(), "eu-north-7".to_owned());
    let place = Place { version: String::new(), s3, management: String::new(), region };
    let key = Key { id: "CFKEY", secret: "$ecret%id%" };
    for client in CLIENTS {
        for (writes, lists) in [(true, false), (false, true)] {
            let prefix = "my prefix/".to_owned();
            let example = Example { prefix, writes, lists, ..Example::placeholder() };
            let snippet = client.snippet(&place, key, &example);
            let secret = quoted(key.secret, client.syntax);
            for value in [&*place.s3, &place.region, key.id, &secret, "YOUR-BUCKET", "my prefix/"] {
                assert!(snippet.contains(value), "{value} is not in:\n{snippet}");
            }
            assert_eq!(snippet.contains(OBJECT), writes, "{snippet}");
        }
    }
}

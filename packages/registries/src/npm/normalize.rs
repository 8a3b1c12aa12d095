//! Brings a manifest into the shapes that npm's registry documentation promises.
//!
//! The npm client does this before it publishes, but pnpm, yarn and scripts send `package.json` as it
//! is written. The rules are those of `normalize-package-data`, and applying them twice changes
//! nothing. Other fields keep their bytes, because the order of keys matters in `exports`.

use serde_json::{Map, Value, json};

use super::hosted::Hosted;
use crate::json::{self, Fields};

/// Normalizes the manifest of `name@version` in place.
pub(super) fn normalize(manifest: &mut Fields, name: &str, version: &str) {
    for (field, value) in [("version", version), ("_id", &format!("{name}@{version}"))] {
        manifest.insert(field.to_owned(), json::raw(&value));
    }
    manifest.entry("directories".to_owned()).or_insert_with(|| json::raw(&json!({})));
    rewrite(manifest, "description", |it| it.is_string().then_some(it));
    rewrite(manifest, "keywords", keywords);
    rewrite(manifest, "author", person);
    for field in ["contributors", "maintainers"] {
        rewrite(manifest, field, |it| Some(list(it).into_iter().filter_map(person).collect()));
    }
    rewrite(manifest, "bin", |it| bin(it, name));
    rewrite(manifest, "man", |it| Some(list(it).into()));
    for field in ["dependencies", "devDependencies", "optionalDependencies"] {
        rewrite(manifest, field, dependencies);
    }
    bundle_dependencies(manifest);
    links(manifest);
}

/// Replaces a field if it is there, or removes it if `change` returns `None`.
fn rewrite(manifest: &mut Fields, field: &str, change: impl FnOnce(Value) -> Option<Value>) {
    let Some(old) = json::field::<Value>(manifest, field) else { return };
    match change(old.clone()) {
        Some(new) if new == old => {}
        Some(new) => drop(manifest.insert(field.to_owned(), json::raw(&new))),
        None => drop(manifest.remove(field)),
    }
}

/// An array as it is, anything else as its only element.
fn list(value: Value) -> Vec<Value> {
    match value {
        Value::Array(all) => all,
        Value::Null => Vec::new(),
        one => vec![one],
    }
}

fn text(value: &Value) -> Option<&str> {
    value.as_str().filter(|it| !it.is_empty())
}

/// An object of those members that have a value; `None` if none has.
fn object<const N: usize>(members: [(&str, Option<&str>); N]) -> Option<Value> {
    let members = members.into_iter().filter_map(|(key, it)| Some((key.to_owned(), it?.into())));
    Some(members.collect::<Map<_, _>>()).filter(|it| !it.is_empty()).map(Value::Object)
}

fn keywords(value: Value) -> Option<Value> {
    match value {
        Value::String(all) => {
            Some(all.split(", ").map(str::trim_start).filter(|it| !it.is_empty()).collect())
        }
        Value::Array(all) => Some(all.into_iter().filter(|it| text(it).is_some()).collect()),
        _ => None,
    }
}

/// `Name <email> (url)`, or an object with those members, as an object.
fn person(value: Value) -> Option<Value> {
    let line = match value {
        Value::String(line) => line,
        other => {
            let member = |names: &[&str]| names.iter().find_map(|name| text(&other[name]));
            let email = member(&["email", "mail"]).map(|it| format!(" <{it}>"));
            let url = member(&["url", "web"]).map(|it| format!(" ({it})"));
            [member(&["name"]).map(str::to_owned), email, url].into_iter().flatten().collect()
        }
    };
    let enclosed = |open: char, close: char| {
        let mut inner = line.split(open).skip(1).filter_map(|rest| rest.split_once(close));
        inner.find(|(inner, _)| !inner.is_empty()).map(|(inner, _)| inner)
    };
    let name = line.split(['<', '(']).next().map(str::trim).filter(|it| !it.is_empty());
    object([("name", name), ("email", enclosed('<', '>')), ("url", enclosed('(', ')'))])
}

/// A map from command to a path inside the package.
fn bin(value: Value, package: &str) -> Option<Value> {
    let commands: Vec<(String, Value)> = match value {
        Value::Object(all) => all.into_iter().collect(),
        Value::Array(all) => {
            all.into_iter().filter_map(|it| Some((text(&it)?.to_owned(), it))).collect()
        }
        path => vec![(package.to_owned(), path)],
    };
    let command = |(name, path): (String, Value)| {
        let (name, path) = (contained(&name).pop()?.to_owned(), contained(text(&path)?).join("/"));
        (!path.is_empty()).then(|| (name, path.into()))
    };
    let commands: Map<_, _> = commands.into_iter().filter_map(command).collect();
    (!commands.is_empty()).then(|| commands.into())
}

/// The segments of a path, resolved as if the package were the root of the file system.
fn contained(path: &str) -> Vec<&str> {
    let mut segments = Vec::new();
    for segment in path.split(['/', '\\', ':']) {
        match segment {
            "" | "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name),
        }
    }
    segments
}

/// A map from name to range. Early packages have a list or a string of `name@range` instead.
fn dependencies(value: Value) -> Option<Value> {
    let entry = |spec: &str| {
        let spec = spec.trim();
        // The `@` of a scope is not a separator.
        let end = spec.match_indices(['@', ' ', '<', '>', '=']).find(|(at, _)| *at > 0);
        let (name, range) = spec.split_at(end.map_or(spec.len(), |(at, _)| at));
        (!name.is_empty()).then(|| (name.to_owned(), range.trim_start_matches('@').trim().into()))
    };
    let map: Map<_, _> = match value {
        Value::Object(all) => all.into_iter().filter(|(_, range)| range.is_string()).collect(),
        Value::Array(all) => all.iter().filter_map(Value::as_str).filter_map(entry).collect(),
        Value::String(all) => {
            all.split(|c: char| c == ',' || c.is_whitespace()).filter_map(entry).collect()
        }
        _ => return None,
    };
    Some(map.into())
}

/// An array of names, under the one spelling that installers look for in a packument.
fn bundle_dependencies(manifest: &mut Fields) {
    if let Some(misspelled) = manifest.remove("bundledDependencies") {
        manifest.entry("bundleDependencies".to_owned()).or_insert(misspelled);
    }
    let all: Fields = json::field(manifest, "dependencies").unwrap_or_default();
    rewrite(manifest, "bundleDependencies", |value| match value {
        Value::Bool(true) => Some(all.into_keys().collect()),
        Value::Object(named) => Some(named.into_iter().map(|(name, _)| name).collect()),
        Value::Array(names) => Some(names.into_iter().filter(|it| text(it).is_some()).collect()),
        _ => None,
    });
}

/// `repository`, `bugs` and `homepage`. The last two default to pages of a known git host.
fn links(manifest: &mut Fields) {
    let listed = json::field::<Vec<Value>>(manifest, "repositories").unwrap_or_default();
    if let Some(first) = listed.first() {
        manifest.entry("repository".to_owned()).or_insert_with(|| json::raw(first));
    }
    rewrite(manifest, "repository", |value| {
        let mut value =
            text(&value).map_or(value.clone(), |url| json!({"type": "git", "url": url}));
        if let Some(url) = text(&value["url"]).and_then(Hosted::parse).map(|it| it.git_url()) {
            value["url"] = url.into();
        }
        Some(value)
    });
    rewrite(manifest, "bugs", |value| bugs(&value));
    rewrite(manifest, "homepage", |value| {
        let url = text(&value)?;
        Some(if is_url(url) { url.into() } else { format!("http://{url}").into() })
    });
    let repository: Value = json::field(manifest, "repository").unwrap_or_default();
    if let Some(hosted) = text(&repository["url"]).and_then(Hosted::parse) {
        let bugs = || json::raw(&json!({"url": hosted.bugs_url()}));
        manifest.entry("bugs".to_owned()).or_insert_with(bugs);
        manifest.entry("homepage".to_owned()).or_insert_with(|| json::raw(&hosted.homepage()));
    }
}

fn bugs(value: &Value) -> Option<Value> {
    let is_email = |it: &&str| it.split_once('@').is_some_and(|(_, host)| host.contains('.'));
    let (url, email) = match text(value) {
        Some(one) if is_email(&one) => (None, Some(one)),
        Some(one) => (Some(one), None),
        None => {
            let url = ["web", "name", "url"].iter().find_map(|name| text(&value[name]));
            (url, text(&value["email"]).filter(is_email))
        }
    };
    object([("url", url.filter(|it| is_url(it))), ("email", email)])
}

fn is_url(text: &str) -> bool {
    let is_scheme = |scheme: &str| {
        scheme.starts_with(|c: char| c.is_ascii_alphabetic())
            && scheme.chars().all(|c| c.is_ascii_alphanumeric() || "+.-".contains(c))
    };
    text.split_once(':').is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// A version as npm cleans it for the packument, though not in the tarball: `v1.0.0+build` is `1.0.0`,
/// and `1.02.0beta` of early packages is `1.2.0-beta`.
pub(super) fn clean_version(version: &str) -> Option<String> {
    let version = version.trim().trim_start_matches(['v', '=', ' ']).split('+').next()?;
    let mut parts = version.splitn(3, '.');
    let (major, minor, rest) = (parts.next()?, parts.next()?, parts.next()?);
    let (patch, pre) =
        rest.split_at(rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len()));
    let [major, minor, patch] = [major, minor, patch].map(|it| it.parse::<u64>().ok());
    let release = format!("{}.{}.{}", major?, minor?, patch?);
    if pre.is_empty() {
        return Some(release);
    }
    let identifier = |it: &str| match it.parse::<u64>() {
        Ok(number) => number.to_string(),
        Err(_) => it.to_owned(),
    };
    let pre: Vec<_> = pre.strip_prefix('-').unwrap_or(pre).split('.').map(identifier).collect();
    Some(format!("{release}-{}", pre.join(".")))
}

/// The first paragraph of a README that is not a heading: npm's default for `description`.
pub(super) fn description_in(readme: &str) -> String {
    let lines = readme.lines().map(str::trim).skip_while(|it| it.is_empty() || it.starts_with('#'));
    lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The manifest after normalizing, without the fields that are always added.
    fn normalized(manifest: &Value) -> Value {
        let mut fields: Fields = serde_json::from_str(&manifest.to_string()).expect("an object");
        normalize(&mut fields, "@team/tool", "1.0.0");
        let once = json::bytes(&fields);
        normalize(&mut fields, "@team/tool", "1.0.0");
        assert_eq!(json::bytes(&fields), once, "the second pass changed something");
        fields.retain(|name, _| !["_id", "version", "directories"].contains(&name.as_str()));
        serde_json::from_slice(&json::bytes(&fields)).expect("valid")
    }

    #[test]
    fn shorthands_are_expanded() {
        let written = json!({
            "author": "Ann Lee <ann@example.com> (https://example.com/ann)",
            "contributors": ["Bo", {"name": "Cy", "web": "https://example.com/cy"}, 7],
            "keywords": "one, two words",
            "repository": "team/tool",
            "bin": "./bin/../cli.js",
            "man": "tool.1",
            "dependencies": ["a@1.x", "@s/b >=2", "c"],
            "bundledDependencies": true,
        });
        let expected = json!({
            "author": {"name": "Ann Lee", "email": "ann@example.com", "url": "https://example.com/ann"},
            "contributors": [{"name": "Bo"}, {"name": "Cy", "url": "https://example.com/cy"}],
            "keywords": ["one", "two words"],
            "repository": {"type": "git", "url": "git+https://github.com/team/tool.git"},
            "bugs": {"url": "https://github.com/team/tool/issues"},
            "homepage": "https://github.com/team/tool#readme",
            "bin": {"tool": "cli.js"},
            "man": ["tool.1"],
            "dependencies": {"a": "1.x", "@s/b": ">=2", "c": ""},
            "bundleDependencies": ["@s/b", "a", "c"],
        });
        assert_eq!(normalized(&written), expected);
        assert_eq!(
            normalized(&json!({"bugs": "bugs@example.com", "homepage": "example.com"})),
            json!({"bugs": {"email": "bugs@example.com"}, "homepage": "http://example.com"})
        );
    }

    #[test]
    fn values_of_the_wrong_type_are_dropped() {
        for wrong in [json!(7), json!(null), json!(false)] {
            let fields = ["author", "bin", "bugs", "dependencies", "description", "keywords"];
            let manifest = fields.iter().map(|it| ((*it).to_owned(), wrong.clone())).collect();
            assert_eq!(normalized(&Value::Object(manifest)), json!({}), "{wrong}");
        }
    }

    #[test]
    fn other_fields_keep_their_bytes() {
        let exports = r#"{"types":"a.d.ts","default":"a.js"}"#;
        let mut fields: Fields =
            serde_json::from_str(&format!(r#"{{"exports":{exports}}}"#)).expect("an object");
        normalize(&mut fields, "tool", "1.0.0");
        assert_eq!(fields["exports"].get(), exports);
    }

    #[test]
    fn loose_versions_are_cleaned() {
        for (loose, clean) in [
            ("v1.0.0+build", "1.0.0"),
            ("0.4.0rc7", "0.4.0-rc7"),
            ("3001.0001.0000-dev-harmony-fb", "3001.1.0-dev-harmony-fb"),
            ("1.0.0-beta.01", "1.0.0-beta.1"),
        ] {
            assert_eq!(clean_version(loose).as_deref(), Some(clean));
        }
        assert_eq!(clean_version("1.0"), None);
    }
}

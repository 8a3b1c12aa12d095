//! Converts between a package's name and the fields that a schema builds it from, with a template
//! such as `{namespace}/{name}`.

use std::collections::BTreeMap;

/// The name for these values of the fields.
pub(crate) fn compose(template: &str, fields: &BTreeMap<String, String>) -> String {
    let mut parts = template.split('{');
    let mut name = parts.next().unwrap_or_default().to_owned();
    for (field, literal) in parts.filter_map(|part| part.split_once('}')) {
        name.extend([fields.get(field).map_or("", String::as_str), literal]);
    }
    name
}

/// The values of the fields in a name; `None` if the name does not fit the template.
pub(crate) fn split(template: &str, name: &str) -> Option<BTreeMap<String, String>> {
    let mut parts = template.split('{');
    let mut rest = name.strip_prefix(parts.next()?)?;
    let mut fields = BTreeMap::new();
    for part in parts {
        let (field, literal) = part.split_once('}')?;
        let (value, after) =
            if literal.is_empty() { (rest, "") } else { rest.split_once(literal)? };
        fields.insert(field.to_owned(), value.to_owned());
        rest = after;
    }
    rest.is_empty().then_some(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_split_and_composed_again() {
        for (template, name) in
            [("{team}/{name}", "acme/{team}"), ("fw-{team}.{name}!", "fw-acme.b!")]
        {
            let fields = split(template, name).expect("it fits");
            assert_eq!(fields["team"], "acme");
            assert_eq!(compose(template, &fields), name);
        }
        assert_eq!(split("{team}/{name}", "acme"), None);
        assert_eq!(split("{name}!", "a!b"), None);
    }
}

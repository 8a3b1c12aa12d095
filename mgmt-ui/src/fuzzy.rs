//! Finding a name by a few of its letters.

/// How well what was typed fits a name, the best with the lowest number: it begins the name, stands
/// in it, or its letters do in this order. `None` if it does not fit. Both texts are already folded.
pub(crate) fn rank(typed: &str, name: &str) -> Option<u8> {
    let mut letters = name.chars();
    match name.find(typed) {
        Some(at) => Some((at > 0).into()),
        None => typed.chars().all(|wanted| letters.any(|letter| letter == wanted)).then_some(2),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_beginning_of_a_name_fits_best() {
        let ranks = ["", "pho", "tos", "pts", "stp"].map(|typed| super::rank(typed, "photos"));
        assert_eq!(ranks, [Some(0), Some(0), Some(1), Some(2), None]);
    }
}

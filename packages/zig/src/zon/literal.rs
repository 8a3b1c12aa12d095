//! The literals of ZON: strings, characters, numbers and the few bare words.

use super::{Parser, Problem, Value, is_word_char};

impl Parser<'_> {
    pub(super) fn literal(&mut self) -> Result<Value, Problem> {
        if self.take("\"") {
            return self.quoted("\"").map(Value::String);
        }
        if self.take("'") {
            return self.quoted("'").map(|_| Value::Other);
        }
        if self.rest().starts_with(r"\\") {
            while self.take_token(r"\\")? {
                self.skip_line()?;
            }
            return Ok(Value::Other);
        }
        let start = *self;
        let is_negative = self.take("-");
        self.skip_space()?;
        if self.rest().starts_with(|first: char| first.is_ascii_digit()) {
            let integer = parse_integer(self.number()).filter(|_| !is_negative);
            return Ok(integer.map_or(Value::Other, Value::Integer));
        }
        match self.take_while(is_word_char) {
            word @ ("true" | "false") if !is_negative => Ok(Value::Bool(word == "true")),
            "null" | "inf" | "nan" => Ok(Value::Other),
            _ => Err(start.problem("expected a value")),
        }
    }

    /// Consumes an integer, or a float with its fraction and exponent.
    fn number(&mut self) -> &str {
        let start = self.offset;
        let mut last = self.take_while(is_word_char);
        if self.take(".") {
            last = self.take_while(is_word_char);
        }
        if last.ends_with(['e', 'E', 'p', 'P']) && (self.take("-") || self.take("+")) {
            self.take_while(is_word_char);
        }
        &self.text[start..self.offset]
    }

    /// Parses what follows an opening quote.
    pub(super) fn quoted(&mut self, quote: &str) -> Result<String, Problem> {
        let mut bytes = Vec::new();
        loop {
            let is_plain = |c: char| c != '\\' && !quote.starts_with(c) && !c.is_ascii_control();
            bytes.extend(self.take_while(is_plain).bytes());
            let start = *self;
            if self.take(quote) {
                return String::from_utf8(bytes)
                    .map_err(|_| start.problem("the string is not UTF-8"));
            }
            if !self.take("\\") {
                return Err(self.problem("expected the closing quote"));
            }
            self.escape(&mut bytes).ok_or_else(|| start.problem("invalid escape sequence"))?;
        }
    }

    /// Parses what follows a backslash.
    fn escape(&mut self, bytes: &mut Vec<u8>) -> Option<()> {
        let kind = self.rest().bytes().next().filter(u8::is_ascii)?;
        self.offset += 1;
        match kind {
            b'n' => bytes.push(b'\n'),
            b'r' => bytes.push(b'\r'),
            b't' => bytes.push(b'\t'),
            b'\\' | b'\'' | b'"' => bytes.push(kind),
            b'x' => {
                bytes.extend(hex_simd::decode_to_vec(self.rest().get(..2)?).ok()?);
                self.offset += 2;
            }
            b'u' if self.take("{") => {
                let code = u32::from_str_radix(self.take_while(|c| c.is_ascii_hexdigit()), 16);
                let character = char::from_u32(code.ok()?).filter(|_| self.take("}"))?;
                bytes.extend(character.encode_utf8(&mut [0; 4]).bytes());
            }
            _ => return None,
        }
        Some(())
    }
}

fn parse_integer(text: &str) -> Option<u64> {
    let (radix, digits) = match text.split_at_checked(2) {
        Some(("0x", digits)) => (16, digits),
        Some(("0o", digits)) => (8, digits),
        Some(("0b", digits)) => (2, digits),
        Some(_) if text.starts_with('0') => return None,
        _ => (10, text),
    };
    if digits.split('_').any(str::is_empty) {
        return None;
    }
    u64::from_str_radix(&digits.replace('_', ""), radix).ok()
}

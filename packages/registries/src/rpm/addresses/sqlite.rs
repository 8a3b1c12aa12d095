//! Checks that no package in yum's SQLite list has a `location_base`, one page at a time. yum appends
//! `location_href` to the repository's URL, so that column cannot lead elsewhere.
//!
//! The header of a row tells whether a column is empty, and is never in an overflow page. So every
//! leaf page is read as if it belonged to `packages`, and only the schema's tree is followed.
//! The format is described at <https://www.sqlite.org/fileformat2.html>.

use std::collections::BTreeSet;
use std::io::BufRead;

const MAGIC: &[u8] = b"SQLite format 3\0";
const FILE_HEADER: usize = 100;
/// A page of at least 1 KiB holds this much of each of its rows.
const ROW_HEADER_MAX: usize = 100;
/// A page holds a whole row if that leaves this much of it.
const LEAF_OVERHEAD: usize = 35;
const INTERIOR: u8 = 5;
const LEAF: u8 = 13;
const NULL: usize = 0;
const EMPTY_TEXT: usize = 13;
/// The table that createrepo writes, without spaces.
const PACKAGES: &str = "createtablepackages(pkgkeyintegerprimarykey,pkgidtext,nametext,archtext,\
    versiontext,epochtext,releasetext,summarytext,descriptiontext,urltext,time_fileinteger,\
    time_buildinteger,rpm_licensetext,rpm_vendortext,rpm_grouptext,rpm_buildhosttext,\
    rpm_sourcerpmtext,rpm_header_startinteger,rpm_header_endinteger,rpm_packagertext,\
    size_packageinteger,size_installedinteger,size_archiveinteger,location_hreftext,\
    location_basetext,checksum_typetext)";
const BASE_COLUMN: usize = 24;

struct Row<'a> {
    /// The serial type of each column.
    types: Vec<usize>,
    /// `None` if they continue in overflow pages.
    values: Option<&'a [u8]>,
}

/// `None` if a package has a base, or the database is not as createrepo writes it.
pub(super) fn check(file: &mut impl BufRead) -> Option<()> {
    let mut page = vec![0; FILE_HEADER];
    file.read_exact(&mut page).ok()?;
    let size = match integer(&page, 16, 2)? {
        1 => 1 << 16,
        size => size,
    };
    let (reserved, is_utf8) = (page[20], integer(&page, 56, 4)? == 1);
    (page.starts_with(MAGIC) && size >= 1 << 10 && reserved == 0 && is_utf8).then_some(())?;
    page.resize(size, 0);
    file.read_exact(&mut page[FILE_HEADER..]).ok()?;
    let (mut schema, mut has_packages) = (schema_leaves(&page)?, false);
    for number in 1..usize::MAX {
        let start = if number == 1 { FILE_HEADER } else { 0 };
        if page[start] == LEAF {
            let is_schema = schema.remove(&number);
            for cell in cells(&page, start)? {
                let row = Row::parse(page.get(cell?..)?, size)?;
                matches!(row.types.get(BASE_COLUMN), None | Some(&(NULL | EMPTY_TEXT)))
                    .then_some(())?;
                has_packages |= is_schema && row.defines_packages()?;
            }
        }
        if file.fill_buf().ok()?.is_empty() {
            break;
        }
        file.read_exact(&mut page).ok()?;
    }
    (has_packages && schema.is_empty()).then_some(())
}

/// The schema is small, so it is in the first page or in its children.
fn schema_leaves(first: &[u8]) -> Option<BTreeSet<usize>> {
    if first[FILE_HEADER] != INTERIOR {
        return Some(BTreeSet::from([1]));
    }
    let last_child = Some(FILE_HEADER + 8);
    cells(first, FILE_HEADER)?.chain([last_child]).map(|at| integer(first, at?, 4)).collect()
}

/// The offsets of the cells of a page, whose header is at `start`.
fn cells(page: &[u8], start: usize) -> Option<impl Iterator<Item = Option<usize>>> {
    let first = start + if page[start] == LEAF { 8 } else { 12 };
    Some((0..integer(page, start + 3, 2)?).map(move |it| integer(page, first + 2 * it, 2)))
}

fn integer(bytes: &[u8], at: usize, size: usize) -> Option<usize> {
    Some(bytes.get(at..at + size)?.iter().fold(0, |sum, it| (sum << 8) | usize::from(*it)))
}

/// Seven bits in each byte, the highest first. All but the last byte have their top bit set.
fn varint(bytes: &mut &[u8]) -> Option<usize> {
    let last = bytes.iter().take(4).position(|it| it & 0x80 == 0)?;
    let digits = bytes.split_off(..=last)?;
    Some(digits.iter().fold(0, |sum, it| (sum << 7) | usize::from(it & 0x7f)))
}

impl<'a> Row<'a> {
    fn parse(mut cell: &'a [u8], page_size: usize) -> Option<Self> {
        let (size, _id) = (varint(&mut cell)?, varint(&mut cell)?);
        let mut rest = cell;
        let header_size = varint(&mut rest).filter(|it| *it <= ROW_HEADER_MAX)?;
        let mut header = cell.get(cell.len() - rest.len()..header_size)?;
        let mut types = Vec::new();
        while !header.is_empty() {
            types.push(varint(&mut header)?);
        }
        let values = cell.get(header_size..size).filter(|_| size + LEAF_OVERHEAD <= page_size);
        Some(Self { types, values })
    }

    /// For a row of the schema. `None` if it could supply another `location_base`, as a view or an
    /// index of that column can.
    fn defines_packages(&self) -> Option<bool> {
        let size = |kind: &usize| match *kind {
            small @ 0..=4 => Some(small),
            8 | 9 => Some(0),
            text @ EMPTY_TEXT.. if text % 2 == 1 => Some((text - EMPTY_TEXT) / 2),
            _ => None,
        };
        let sizes: Vec<_> = self.types.iter().map(size).collect::<Option<_>>()?;
        let [kind, name, table, root, length] = sizes[..] else { return None };
        let sql = self.values?.get(kind + name + table + root..)?.get(..length)?;
        let sql = str::from_utf8(sql).ok()?.to_ascii_lowercase();
        let is_packages = sql.split_ascii_whitespace().collect::<String>() == PACKAGES;
        let is_usual = ["create table ", "create index ", "create trigger "]
            .iter()
            .any(|it| sql.starts_with(it));
        (is_usual && (is_packages || !sql.contains("location_base"))).then_some(is_packages)
    }
}

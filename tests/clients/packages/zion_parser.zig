//! Parses a response with the types and the strictness that Zion uses for it.
//!
//! Usage: zion_parser SHAPE JSON. It fails if Zion would.

const std = @import("std");

const Text = []const u8;

/// Zion 1.1 rejects unknown fields in these.
const Strict = struct {
    resolve: struct { full_name: Text, resolved: bool },
    dependencies: struct { dependencies: []struct { name: Text, version: Text, optional: bool } },
    search: struct { items: []SearchItem },
};

const SearchItem = struct {
    name: Text,
    full_name: Text,
    description: ?Text,
    version: Text,
    tarball_url: Text,
    sha256_hash: ?Text,
    published_at: Text,
    registry_name: Text,
    last_updated: Text,
    license: ?Text = null,
    homepage: ?Text = null,
    repository_url: ?Text = null,
    author: ?Text = null,
    keywords: []const Text = &.{},
    categories: []const Text = &.{},
    download_count: u64 = 0,
    stars: u64 = 0,
    zig_version_min: ?Text = null,
    zig_version_max: ?Text = null,
};

/// Unknown fields are ignored in these, but a missing or null one is an error.
const Lenient = struct {
    package: struct {
        name: Text,
        full_name: Text,
        version: Text,
        tarball_url: Text,
        description: ?Text,
        sha256_hash: ?Text,
        published_at: Text,
        last_updated: Text,
    },
    releases: []struct {
        tag_name: Text,
        name: Text,
        published_at: Text,
        prerelease: bool,
        tarball_url: Text,
        zipball_url: Text,
        body: ?Text,
    },
    tags: []struct { name: Text, tarball_url: Text, zipball_url: Text },
    old_resolve: struct { full_name: Text },
    old_search: struct {
        total_count: u64,
        items: []struct { name: Text, full_name: Text, description: Text, stargazers_count: u64 },
    },
};

pub fn main() !void {
    var arena = std.heap.ArenaAllocator.init(std.heap.page_allocator);
    defer arena.deinit();
    const args = try std.process.argsAlloc(arena.allocator());
    inline for (.{ Strict, Lenient }) |Shapes| {
        inline for (std.meta.fields(Shapes)) |shape| {
            if (std.mem.eql(u8, args[1], shape.name)) {
                const options: std.json.ParseOptions = .{ .ignore_unknown_fields = Shapes == Lenient };
                _ = try std.json.parseFromSliceLeaky(shape.type, arena.allocator(), args[2], options);
                return;
            }
        }
    }
    return error.UnknownShape;
}

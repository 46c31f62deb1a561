// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

/// The Painless scripts. The primary shard runs each on a real-time read, and writes the result only if the document's
/// sequence number is unchanged. A script that changes nothing else still writes `now`; README.md says why.
/// `ctx._now` is a cached time, so they do not use it.
namespace nebis::elasticsearch::scripts {

inline constexpr std::string_view read = "ctx._source.now = System.currentTimeMillis()";

/// Inserts a claim if the key has no record. Otherwise it only reads.
inline constexpr std::string_view claim = R"(Map d = ctx._source; long now = System.currentTimeMillis();
if (ctx.op == 'create' || d.deleted == true) {
  if (params.not_after != 0 && now > params.not_after) { ctx.op = 'none'; return; }
  long floor = Long.max(params.floor, d.getOrDefault('version', 0));
  d.clear(); d.putAll(params.fields);
  d.version = Long.max(now * 1000, floor + 1);
  d.create_time = now; d.update_time = now;
  d.lease_expire_time = d.status == 0 ? now + params.lease : 0;
  d.expire_time = Long.max(now + params.retention, d.lease_expire_time);
}
d.now = now)";

inline constexpr std::string_view finish = R"(Map d = ctx._source; long now = System.currentTimeMillis();
if (d.version == params.version && d.owner == params.owner && params.from.contains(d.status)) {
  d.putAll(params.fields);
  if (d.status != 0) { d.lease_expire_time = now; }
  d.expire_time = Long.max(now + params.retention, d.lease_expire_time);
  d.update_time = now;
}
d.now = now)";

inline constexpr std::string_view renew = R"(Map d = ctx._source; long now = System.currentTimeMillis();
if (d.version == params.version && d.owner == params.owner
    && (params.ask ? d.status == 4 && d.lease_expire_time <= now : d.status == 0)) {
  d.lease_expire_time = now + params.lease;
  d.expire_time = Long.max(d.expire_time, d.lease_expire_time);
  d.update_time = now; d.change = params.change;
}
d.now = now)";

/// Sets `fields` if the document has the `expected` values.
inline constexpr std::string_view compare_and_set = R"(Map d = ctx._source; d.now = System.currentTimeMillis();
if (params.not_after != 0 && d.now > params.not_after) { return; }
for (def name : params.expected.keySet()) { if (d[name] != params.expected[name]) { return; } }
d.putAll(params.fields))";

/// Deletes the document if it has the `expected` values. A version that the clock has not long passed stays in a
/// tombstone.
inline constexpr std::string_view remove = R"(Map d = ctx._source; long now = System.currentTimeMillis();
d.now = now;
for (def name : params.expected.keySet()) { if (d[name] != params.expected[name]) { return; } }
long version = d.version instanceof Number ? (long) d.version : 0;
long until = version / 1000 + params.tombstone_millis;
if (until <= now) { ctx.op = 'delete'; return; }
d.clear();
d.putAll(['deleted': true, 'version': version, 'expire_time': until, 'change': params.change, 'now': now]))";

/// Stores `fields` if there is no document, or if `overwrite` is true.
inline constexpr std::string_view insert = R"(Map d = ctx._source;
if (ctx.op == 'create' || d.deleted == true || params.overwrite) { d.clear(); d.putAll(params.fields); })";

inline constexpr std::string_view raise_floor = R"(Map d = ctx._source; d.now = System.currentTimeMillis();
d.floor = Long.max(d.getOrDefault('floor', 0), params.floor))";

}  // namespace nebis::elasticsearch::scripts

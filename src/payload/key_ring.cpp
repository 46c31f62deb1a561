// SPDX-License-Identifier: Apache-2.0
#include "payload/key_ring.hpp"

#include "base/digest.hpp"
#include "payload/aead.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

// Format 2 of a snapshot:
//   0xE7 2 | length of the key's id, 1 | key's id | salt, 16 | nonce, 12 | AES-256-GCM of the snapshot | tag, 16
// Each snapshot has its own key, HMAC-SHA-256(secret, "nebis seal 2" | salt). With only a random nonce, one key would
// be safe for 2^32 snapshots, which a busy service can reach in days. The associated data is all bytes before the
// ciphertext, followed by the caller's `bound`.
namespace nebis::payload {
namespace {

constexpr std::string_view magic("\xE7\x02");
constexpr std::string_view purpose = "nebis seal 2";
constexpr std::size_t salt_bytes = 16;
constexpr std::size_t least_secret = 32;
constexpr std::size_t longest_id = 16;

bool is_key_id(std::string_view id) {
    return !id.empty() && id.size() <= longest_id && std::ranges::all_of(id, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
    });
}

/// The parts before the ciphertext; views into the sealed bytes.
struct Head {
    std::string_view id, salt, nonce;
    std::size_t size = 0;
};

bool parse(std::string_view sealed, Head& head) noexcept {
    if (!sealed.starts_with(magic) || sealed.size() <= magic.size()) return false;
    const std::size_t id_size = static_cast<unsigned char>(sealed[magic.size()]);
    head.size = magic.size() + 1 + id_size + salt_bytes + nonce_bytes;
    if (sealed.size() < head.size + tag_bytes) return false;
    head.id = sealed.substr(magic.size() + 1, id_size);
    head.salt = sealed.substr(head.size - nonce_bytes - salt_bytes, salt_bytes);
    head.nonce = sealed.substr(head.size - nonce_bytes, nonce_bytes);
    return is_key_id(head.id);
}

/// The derived key of one snapshot. The destructor erases it.
class MessageKey {
public:
    MessageKey(const RingKey& key, std::string_view salt)
        : bytes_(base::hmac_sha256(key.secret, std::string(purpose).append(salt))) {}
    ~MessageKey() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }
    MessageKey(const MessageKey&) = delete;
    MessageKey& operator=(const MessageKey&) = delete;
    const AeadKey& get() const noexcept { return bytes_; }

private:
    AeadKey bytes_;
};

std::string all_bound(std::string_view head, std::string_view bound) { return std::string(head).append(bound); }

Error bad_ring(std::string what, std::string hint = {}) {
    return Error(ErrorKind::misconfigured, "the keys in seal.keys are invalid", std::move(what), std::move(hint));
}

}  // namespace

Result<KeyRing> KeyRing::make(std::vector<RingKey> keys, std::string current) {
    KeyRing ring;
    ring.keys_ = std::move(keys);
    ring.current_ = std::move(current);
    if (ring.keys_.size() == 1 && ring.current_.empty()) ring.current_ = ring.keys_[0].id;
    for (const RingKey& key : ring.keys_) {
        if (!is_key_id(key.id)) return bad_ring("a key id must be 1 to 16 letters, digits, _ or -");
        if (key.secret.size() < least_secret)
            return bad_ring("the secret of key " + key.id + " has fewer than 32 bytes",
                            "generate one with: openssl rand -base64 48");
        if (std::ranges::count(ring.keys_, key.id, &RingKey::id) > 1)
            return bad_ring("the id " + key.id + " is used twice");
    }
    if (!ring.keys_.empty() && ring.current_ != no_key && !ring.seals())
        return bad_ring("seal.current names none of the keys");
    return ring;
}

KeyRing::~KeyRing() { forget(); }
KeyRing::KeyRing(KeyRing&& other) noexcept : keys_(std::move(other.keys_)), current_(std::move(other.current_)) {}
KeyRing& KeyRing::operator=(KeyRing&& other) noexcept {
    if (this == &other) return *this;
    forget();
    keys_ = std::move(other.keys_);
    current_ = std::move(other.current_);
    return *this;
}

void KeyRing::forget() noexcept {
    for (RingKey& key : keys_) OPENSSL_cleanse(key.secret.data(), key.secret.size());
    keys_.clear();
}

const RingKey* KeyRing::find(std::string_view id) const noexcept {
    const auto key = std::ranges::find(keys_, id, &RingKey::id);
    return key == keys_.end() ? nullptr : &*key;
}

Result<std::string> KeyRing::seal(std::string_view plain, std::string_view bound) const {
    const RingKey* const key = find(current_);
    if (!key) return Error(ErrorKind::misconfigured, "no sealing key is configured");
    std::array<unsigned char, salt_bytes + nonce_bytes> chance{};
    if (!base::fill_random(chance))
        return Error(ErrorKind::unavailable, "cannot seal a snapshot: the random number generator failed");
    std::string out(magic);
    out.reserve(magic.size() + 1 + key->id.size() + chance.size() + plain.size() + tag_bytes);
    out.push_back(static_cast<char>(key->id.size()));
    out.append(key->id).append(base::as_text(chance));
    const std::string_view salt = base::as_text(std::span(chance).first<salt_bytes>());
    const std::string_view nonce = base::as_text(std::span(chance).last<nonce_bytes>());
    if (!aead_seal(MessageKey(*key, salt).get(), nonce, all_bound(out, bound), plain, out))
        return Error(ErrorKind::unavailable, "OpenSSL could not seal a snapshot");
    return out;
}

Result<std::string> KeyRing::open(std::string_view sealed, std::string_view bound) const {
    Head head;
    const auto damaged = [] {
        return Error(ErrorKind::corrupt, "a sealed snapshot cannot be decrypted",
                     "it was altered, or belongs to another record or version", "inspect the record, then purge it")
            .with_code("snapshot-damaged");
    };
    if (!parse(sealed, head)) return damaged();
    const RingKey* const key = find(head.id);
    if (!key)
        return Error(ErrorKind::corrupt, "a snapshot is sealed with a key that is not configured",
                     "key " + std::string(head.id), "add the key to seal.keys again, or purge the records that need it")
            .with_code("snapshot-key-missing");
    std::string plain;
    if (!aead_open(MessageKey(*key, head.salt).get(), head.nonce, all_bound(sealed.substr(0, head.size), bound),
                   sealed.substr(head.size), plain))
        return damaged();
    return plain;
}

bool is_sealed(std::string_view bytes) noexcept { return bytes.starts_with(magic); }

std::string_view key_id_of(std::string_view sealed) noexcept {
    Head head;
    return parse(sealed, head) ? head.id : std::string_view();
}

}  // namespace nebis::payload

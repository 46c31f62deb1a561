// SPDX-License-Identifier: Apache-2.0
#include "base/digest.hpp"

#include "base/keyed_digest.hpp"
#include "unit/identify/support.hpp"

#include <set>
#include <thread>

namespace nebis::identify_test {
namespace {

using namespace identify;

TEST(Digest, sha256_fits_the_published_vectors) {
    EXPECT_EQ(base::to_hex(base::sha256("")), "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
    EXPECT_EQ(base::to_hex(base::sha256("abc")), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    EXPECT_EQ(base::to_hex(base::sha256(std::string(1'000'000, 'a'))),
              "cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0");
}

TEST(Digest, instances_may_be_nested_and_threads_dont_share) {
    base::Sha256 outer;
    outer.update("a");
    {
        base::Sha256 inner;
        inner.update("nothing of the outer");
        EXPECT_EQ(inner.finish(), base::sha256("nothing of the outer"));
    }
    outer.update("bc");
    EXPECT_EQ(outer.finish(), base::sha256("abc"));

    base::Digest elsewhere{};
    std::thread([&] { elsewhere = base::sha256("abc"); }).join();
    EXPECT_EQ(elsewhere, base::sha256("abc"));
}

TEST(Digest, hmac_fits_rfc4231) {
    EXPECT_EQ(base::to_hex(base::hmac_sha256(std::string(20, '\x0b'), "Hi There")),
              "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7");
    EXPECT_EQ(base::to_hex(base::hmac_sha256("Jefe", "what do ya want for nothing?")),
              "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
    // Secrets around the block size, computed with Python's hmac module.
    EXPECT_EQ(base::to_hex(base::hmac_sha256(std::string(0, '\xaa'), "text")),
              "0611b704abab473f956257a09cc2fc2c867211d077bdffc5a91bd8a5047826ff");
    EXPECT_EQ(base::to_hex(base::hmac_sha256(std::string(64, '\xaa'), "text")),
              "bc2847bdca0aefc8eebf802c0d5c25d30453e0aa52966eea20aa60c406bf757c");
    EXPECT_EQ(base::to_hex(base::hmac_sha256(std::string(65, '\xaa'), "text")),
              "c15e09994f48e7740d168a8aa0e02538f79e280c756f3d7958472cef86044f98");
}

TEST(Digest, a_keyed_digest_is_the_hmac) {
    for (const std::size_t key_size : {0, 20, 64, 65, 200}) {
        const std::string key(key_size, '\xaa');
        const base::KeyedDigest digest(key);
        for (const std::string& text : {std::string(), std::string("text"), std::string(200, 'x')})
            EXPECT_EQ(digest(text), base::hmac_sha256(key, text)) << key_size;
    }
}

TEST(Digest, base64url_fits_rfc4648_and_round_trips) {
    EXPECT_EQ(base::to_base64url(""), "");
    EXPECT_EQ(base::to_base64url("f"), "Zg");
    EXPECT_EQ(base::to_base64url("fo"), "Zm8");
    EXPECT_EQ(base::to_base64url("foo"), "Zm9v");
    EXPECT_EQ(base::to_base64url("\xfb\xff\xfe"), "-__-");
    std::mt19937_64 random(1);
    for (std::size_t size = 0; size < 70; ++size) {
        std::string bytes(size, '\0');
        for (char& c : bytes) c = static_cast<char>(random());
        std::string back = "rest of before";
        EXPECT_TRUE(base::from_base64url(base::to_base64url(bytes), back));
        EXPECT_EQ(back, bytes);
    }
}

TEST(Digest, base64_is_written_with_padding_and_read_in_either_alphabet) {
    EXPECT_EQ(base::to_base64("foobar"), "Zm9vYmFy");
    EXPECT_EQ(base::to_base64("\xfb\xff\xfe\xfb"), "+//++w==");
    std::string out;
    for (const char* text : {"+//++w==", "+//++w", "-__--w"}) {
        EXPECT_TRUE(base::from_base64(text, out));
        EXPECT_EQ(out, "\xfb\xff\xfe\xfb");
    }
    for (const char* text : {"A", "AB", " ABC", "ABC ", "AB\n=", "A===", "AA=A", "Zm9v\nZg="})
        EXPECT_FALSE(base::from_base64(text, out)) << text;
}

TEST(Digest, no_changed_or_added_character_gives_the_same_bytes) {
    for (const std::string bytes : {"", "\xfb", "\xfb\xff", "\xfb\xff\xfe", "four"}) {
        const std::string text = base::to_base64url(bytes);
        for (std::size_t at = 0; at <= text.size(); ++at)
            for (int c = 0; c < 256; ++c)
                for (const std::size_t replaced : {0U, 1U}) {
                    std::string other = text, out;
                    other.replace(at, replaced, 1, static_cast<char>(c));
                    EXPECT_EQ(base::from_base64url(other, out) && out == bytes, other == text) << other;
                }
    }
}

TEST(Digest, base64url_has_one_text_for_each_value) {
    std::string out;
    EXPECT_FALSE(base::from_base64url("Z", out)) << "a lone character";
    EXPECT_FALSE(base::from_base64url("Zm9vZ", out));
    EXPECT_FALSE(base::from_base64url("Zh", out)) << "stray bits";
    EXPECT_FALSE(base::from_base64url("Zg==", out)) << "padding";
    EXPECT_FALSE(base::from_base64url("Zm9+", out)) << "the other alphabet";
    EXPECT_FALSE(base::from_base64url("Zm 9", out));
    EXPECT_FALSE(base::from_base64url("Zm\xc3\xa4", out));
}

TEST(Digest, equality_and_chance) {
    EXPECT_TRUE(base::constant_time_equal("abc", "abc"));
    EXPECT_FALSE(base::constant_time_equal("abc", "abd"));
    EXPECT_FALSE(base::constant_time_equal("abc", "abcd"));
    std::set<std::array<unsigned char, 16>> seen;
    for (int i = 0; i < 100; ++i) {
        std::array<unsigned char, 16> bytes{};
        ASSERT_TRUE(base::fill_random(bytes));
        EXPECT_TRUE(seen.insert(bytes).second);
    }
}

TEST(Digest, framing_can_be_taken_apart_in_one_way_only) {
    std::string one, other;
    base::append_framed(one, "ab"), base::append_framed(one, "c");
    base::append_framed(other, "a"), base::append_framed(other, "bc");
    EXPECT_NE(one, other);
    EXPECT_EQ(one.size(), 2 * 8 + 3u);
}

}  // namespace
}  // namespace nebis::identify_test

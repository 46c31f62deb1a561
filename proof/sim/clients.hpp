// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "instance.hpp"
#include "world.hpp"

#include <string>
#include <vector>

namespace nebis::sim {

/// Those who want something: they send, wait a while, send again, sometimes another payload under the same key, to any
/// instance, alone or in crowds.
class Clients {
public:
    Clients(World& world, Fleet& fleet);

    /// Until each has sent what the plan says.
    void want();
    /// After the troubles: everybody asks until there is an answer. An operator settles what waits for one.
    void settle();

    /// An operator looks at some key's record and settles it, or removes it.
    void operator_settles();
    void operator_purges();

private:
    struct Wish {
        std::size_t service = 0;  ///< its place in World::services
        std::string key;
        std::string trace_id;
        std::string logical, other;
        std::uint64_t calls = 0;
        bool answered = false;
    };

    Wish& wish(std::size_t number);
    Wish& any_wish(Dice& dice);
    void client(int number);
    void ask(const std::vector<Wish*>& wishes, Dice& dice, Nanos patience, bool settling);
    static Request request(const Wish& wish, const std::string& logical);
    void operator_looks(const Wish& wish, std::size_t place = 0);
    void pause_after(int tries, Dice& dice) const;
    /// True for an open request of a workload in which every request must end.
    bool must_still_end(const Wish& wish) const;
    /// The client stays away, so only the callback for abandoned requests can end its request.
    void abandon(const Wish& wish, Nanos until);

    World& world_;
    Fleet& fleet_;
    const bool unlisted_is_harmless_, answers_may_be_too_large_;
    std::vector<std::unique_ptr<Wish>> wishes_;
    std::size_t asked_ = 0;
};

}  // namespace nebis::sim

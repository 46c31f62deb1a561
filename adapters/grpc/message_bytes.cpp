// SPDX-License-Identifier: Apache-2.0
#include "message_bytes.hpp"

#include "identify/noise.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

namespace nebis::rpc::detail {
namespace {

namespace pb = google::protobuf;

/// A place in the message's JSON form, to which the noise pointers refer.
struct NoisePlace {
    const identify::NoiseFilter* filter;
    identify::NoiseFilter::Step step;
    ClientTime client_time;
    std::size_t depth = 0;

    NoisePlace member(std::string_view name) const {
        return {filter, filter->member(step.inside, depth, name), client_time, depth + 1};
    }
    NoisePlace element(std::size_t index) const {
        return {filter, filter->element(step.inside, depth, index), client_time, depth + 1};
    }
    NoisePlace field(const pb::FieldDescriptor& field) const {
        if (client_time == ClientTime::is_noise && field.name() == client_time_field)
            if (const NoisePlace in_json = member("clientRequestTime"); in_json.step.noise) return in_json;
        return member(field.is_extension() ? '[' + field.full_name() + ']' : field.name());
    }
};

std::string map_key_text(const pb::Message& entry) {
    const auto& reflection = *entry.GetReflection();
    const auto* key = entry.GetDescriptor()->map_key();
    switch (key->cpp_type()) {
        case pb::FieldDescriptor::CPPTYPE_INT32: return std::to_string(reflection.GetInt32(entry, key));
        case pb::FieldDescriptor::CPPTYPE_INT64: return std::to_string(reflection.GetInt64(entry, key));
        case pb::FieldDescriptor::CPPTYPE_UINT32: return std::to_string(reflection.GetUInt32(entry, key));
        case pb::FieldDescriptor::CPPTYPE_UINT64: return std::to_string(reflection.GetUInt64(entry, key));
        case pb::FieldDescriptor::CPPTYPE_BOOL: return reflection.GetBool(entry, key) ? "true" : "false";
        default: return reflection.GetString(entry, key);
    }
}

/// Takes a message apart while it encodes it.
class CanonicalEncoder {
public:
    CanonicalEncoder(pb::Message& message, NoisePlace place, int any_depth)
        : message_(message), reflection_(*message.GetReflection()), place_(place), any_depth_(any_depth) {}

    std::string encode() {
        if (message_.GetDescriptor()->well_known_type() != pb::Descriptor::WELLKNOWNTYPE_ANY || !repack_any()) {
            std::vector<const pb::FieldDescriptor*> fields;
            reflection_.ListFields(message_, &fields);
            for (const pb::FieldDescriptor* field : fields) visit(field);
        }
        if (place_.member("@unknown").step.noise) reflection_.MutableUnknownFields(&message_)->Clear();
        return in_number_order(message_.SerializePartialAsString());
    }

private:
    /// Each level of `Any` copies its content, so deeper ones are compared by their bytes.
    static constexpr int max_unpacked_depth = 8;

    bool repack_any() {
        const auto* descriptor = message_.GetDescriptor();
        const auto* value = descriptor->FindFieldByName("value");
        const std::string url = reflection_.GetString(message_, descriptor->FindFieldByName("type_url"));
        const auto* type = descriptor->file()->pool()->FindMessageTypeByName(url.substr(url.rfind('/') + 1));
        const pb::Message* prototype = type ? reflection_.GetMessageFactory()->GetPrototype(type) : nullptr;
        const NoisePlace inside = place_.member("value");
        if (!prototype || inside.step.noise || any_depth_ >= max_unpacked_depth) return false;
        const std::unique_ptr<pb::Message> content(prototype->New());
        if (!content->ParsePartialFromString(reflection_.GetString(message_, value))) return false;
        reflection_.SetString(&message_, value, CanonicalEncoder(*content, inside, any_depth_ + 1).encode());
        return true;
    }

    /// Leaves scalars in the message, and moves messages to `nested_`.
    void visit(const pb::FieldDescriptor* field) {
        const NoisePlace place = place_.field(*field);
        if (place.step.noise) return reflection_.ClearField(&message_, field);
        if (field->cpp_type() != pb::FieldDescriptor::CPPTYPE_MESSAGE) {
            if (field->is_repeated() && place.step.inside != 0) remove_noisy_elements(field, place);
            return;
        }
        if (field->is_map()) {
            add_map(field, place);
        } else if (field->is_repeated()) {
            for (int i = 0; i < reflection_.FieldSize(message_, field); ++i)
                add(field, *reflection_.MutableRepeatedMessage(&message_, field, i),
                    place.element(static_cast<std::size_t>(i)));
        } else {
            add(field, *reflection_.MutableMessage(&message_, field), place);
        }
        reflection_.ClearField(&message_, field);
    }

    void remove_noisy_elements(const pb::FieldDescriptor* field, NoisePlace place) {
        const int size = reflection_.FieldSize(message_, field);
        int kept = 0;
        for (int i = 0; i < size; ++i)
            if (!place.element(static_cast<std::size_t>(i)).step.noise)
                reflection_.SwapElements(&message_, field, kept++, i);
        for (; kept < size; ++kept) reflection_.RemoveLast(&message_, field);
    }

    void add(const pb::FieldDescriptor* field, pb::Message& value, NoisePlace place) {
        if (!place.step.noise)
            nested_.AddLengthDelimited(field->number(), CanonicalEncoder(value, place, any_depth_).encode());
    }

    void add_map(const pb::FieldDescriptor* field, NoisePlace place) {
        const auto* value_field = field->message_type()->map_value();
        std::map<std::string, std::string> entries;
        for (int i = 0; i < reflection_.FieldSize(message_, field); ++i) {
            pb::Message& entry = *reflection_.MutableRepeatedMessage(&message_, field, i);
            const std::string key = map_key_text(entry);
            const NoisePlace inside = place.member(key);
            if (inside.step.noise) continue;
            if (value_field->message_type()) {
                // Unknown fields are written in the order in which they are held.
                pb::Message& value = *entry.GetReflection()->MutableMessage(&entry, value_field);
                const std::string bytes = CanonicalEncoder(value, inside, any_depth_).encode();
                value.Clear();
                if (!value.GetReflection()->MutableUnknownFields(&value)->ParseFromString(bytes))
                    value.GetReflection()->MutableUnknownFields(&value)->AddLengthDelimited(1, bytes);
            }
            entries[key] = entry.SerializePartialAsString();
        }
        for (const auto& [key, bytes] : entries) nested_.AddLengthDelimited(field->number(), bytes);
    }

    /// Merges `nested_` with the rest of the message, in which the library writes unknown fields last.
    std::string in_number_order(const std::string& rest) const {
        pb::UnknownFieldSet all, sorted;
        const bool parsed = all.ParseFromString(rest);
        all.MergeFrom(nested_);
        std::multimap<int, int> index_by_number;
        for (int i = 0; i < all.field_count(); ++i) index_by_number.emplace(all.field(i).number(), i);
        for (const auto& [number, index] : index_by_number) sorted.AddField(all.field(index));
        std::string bytes;
        sorted.SerializeToString(&bytes);
        return parsed ? bytes : bytes + rest;
    }

    pb::Message& message_;
    const pb::Reflection& reflection_;
    NoisePlace place_;
    int any_depth_;
    pb::UnknownFieldSet nested_;
};

std::shared_ptr<pb::Message> copy_of(const pb::Message& message) {
    std::shared_ptr<pb::Message> copy(message.New());
    copy->CopyFrom(message);
    return copy;
}

}  // namespace

std::function<std::string(const identify::NoiseFilter&)> canonical_encoder(const pb::Message& message,
                                                                           ClientTime client_time) {
    return [original = copy_of(message), client_time](const identify::NoiseFilter& noise) {
        return CanonicalEncoder(*copy_of(*original), {&noise, {noise.root()}, client_time}, 0).encode();
    };
}

}  // namespace nebis::rpc::detail

// SPDX-License-Identifier: Apache-2.0
#include "config/input/yaml.hpp"

#include "base/input/utf8.hpp"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <istream>
#include <iterator>
#include <streambuf>

namespace nebis::config {
namespace {

// Thrown from a handler to stop the parser, after the error has been recorded.
struct Enough {};

constexpr std::size_t most_documents = 64;

bool is_at_or_below(std::string_view path, std::string_view section) {
    return path.starts_with(section) && (path.size() == section.size() || path[section.size()] == '.');
}

bool is_settings_path(std::string_view path) {
    return is_at_or_below(path, "nebis") || is_at_or_below(path, "forgeadmin.idempotent");
}

// The node at a dotted path, however the file divides the path into keys.
const Node* find_dotted(const Node& map, std::string_view path) {
    for (const auto& [key, value] : map.members) {
        if (key.text == path) return &value;
        if (!is_at_or_below(path, key.text)) continue;
        if (const Node* found = find_dotted(value, path.substr(key.text.size() + 1))) return found;
    }
    return nullptr;
}

bool is_for_a_spring_profile(const Node& document) {
    const Node* profiles = find_dotted(document, "spring.profiles");
    return find_dotted(document, "spring.config.activate.on-profile") ||
           (profiles && profiles->kind == Node::Kind::scalar);
}

class Builder final : public YAML::EventHandler {
public:
    Builder(const std::string& name, std::vector<Diagnostic>& faults) : name_(name), faults_(faults) {}

    Node root() && { return std::move(root_); }

    const Location& start() const { return start_; }

    void OnDocumentStart(const YAML::Mark& mark) override { start_ = at(mark); }
    void OnDocumentEnd() override {}

    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        check(mark, anchor, "");
        add(Node{.kind = Node::Kind::nothing, .at = at(mark), .text = {}, .items = {}, .members = {}});
    }

    void OnAlias(const YAML::Mark& mark, YAML::anchor_t) override {
        if (in_application_section()) return OnNull(mark, 0);
        blame(mark, "an alias (*name)", "write the value itself in place of the alias");
    }

    void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  const std::string& value) override {
        check(mark, anchor, tag);
        add(Node{.kind = Node::Kind::scalar,
                 .at = at(mark),
                 .text = value,
                 .quoted = tag == "!",
                 .items = {},
                 .members = {}});
    }

    void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                         YAML::EmitterStyle::value) override {
        check(mark, anchor, tag);
        open(mark, Node::Kind::list);
    }
    void OnSequenceEnd() override { close(); }
    void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                    YAML::EmitterStyle::value) override {
        check(mark, anchor, tag);
        open(mark, Node::Kind::map);
    }
    void OnMapEnd() override { close(); }

    Location at(const YAML::Mark& mark) const {
        return {name_, static_cast<std::size_t>(mark.line + 1), static_cast<std::size_t>(mark.column + 1)};
    }

private:
    // An unfinished list or map. `key_waits` is true while the map's last key has no value yet.
    struct Open {
        Node node;
        bool key_waits = false;
    };

    [[noreturn]] void blame(const YAML::Mark& mark, const std::string& what, const std::string& hint) {
        faults_.push_back({at(mark), what + " is not allowed here", hint});
        throw Enough{};
    }

    // True inside the value of a key that belongs to the application.
    bool in_application_section() const {
        if (stack_.empty() || !stack_[0].key_waits) return false;
        std::string path = stack_[0].node.members.back().first.text;
        if (path == "forgeadmin") {
            if (stack_.size() < 2 || !stack_[1].key_waits) return false;
            path += "." + stack_[1].node.members.back().first.text;
        }
        return !is_settings_path(path);
    }

    void check(const YAML::Mark& mark, YAML::anchor_t anchor, const std::string& tag) {
        if (in_application_section()) return;
        if (anchor != 0) blame(mark, "an anchor (&name)", "remove the anchor and write the value where it is used");
        if (!tag.empty() && tag != "?" && tag != "!")
            blame(mark, "a tag (!name)", "remove the tag; if the value begins with !, put it in quotes");
    }

    void open(const YAML::Mark& mark, Node::Kind kind) {
        if (stack_.size() >= deepest_nesting)
            blame(mark, "nesting deeper than " + std::to_string(deepest_nesting), "no setting is nested that deeply");
        stack_.push_back({Node{.kind = kind, .at = at(mark), .text = {}, .items = {}, .members = {}}, false});
    }

    void close() {
        auto done = std::move(stack_.back().node);
        stack_.pop_back();
        add(std::move(done));
    }

    void add(Node node) {
        if (stack_.empty()) {
            root_ = std::move(node);
            return;
        }
        auto& parent = stack_.back();
        if (parent.node.kind == Node::Kind::list) {
            parent.node.items.push_back(std::move(node));
        } else if (parent.key_waits) {
            parent.node.members.back().second = std::move(node);
            parent.key_waits = false;
        } else {
            if (!in_application_section()) check_key(parent.node, node);
            parent.node.members.push_back({std::move(node), Node{}});
            parent.key_waits = true;
        }
    }

    void check_key(const Node& map, const Node& key) {
        const auto blame_key = [&](std::string what, std::string hint) {
            faults_.push_back({key.at, std::move(what), std::move(hint)});
        };
        if (key.kind != Node::Kind::scalar) return blame_key("a key must be a plain string", "write key: value");
        if (key.text == "<<" && !key.quoted)
            return blame_key("a merge key (<<) is not allowed here", "write the keys explicitly");
        const auto same =
            std::ranges::find_if(map.members, [&](const auto& member) { return member.first.text == key.text; });
        if (same == map.members.end()) return;
        blame_key("the key '" + key.text.substr(0, 80) + "' occurs twice",
                  "the first one is on line " + std::to_string(same->first.at.line));
    }

    const std::string& name_;
    std::vector<Diagnostic>& faults_;
    std::vector<Open> stack_;
    Node root_;
    Location start_;
};

// Reads a view without copying it.
class ViewBuffer : public std::streambuf {
public:
    explicit ViewBuffer(std::string_view text) {
        auto* begin = const_cast<char*>(text.data());  // NOLINT: std::streambuf wants it; nothing is written
        setg(begin, begin, begin + text.size());
    }
};

// Checks the encoding, control characters and tabs first, because the parser would tolerate some of these errors.
bool check_bytes(std::string_view text, const std::string& name, std::vector<Diagnostic>& faults) {
    const auto before = faults.size();
    if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
        faults.push_back({{name, 1, 1}, "the file is encoded as UTF-16", "save the file as UTF-8"});
        return false;
    }
    std::size_t line = 1;
    std::size_t column = 1;
    bool indentation = true;
    for (std::size_t at = 0; at < text.size();) {
        const auto c = static_cast<unsigned char>(text[at]);
        const auto length = base::utf8_sequence(text.substr(at));
        if (length == 0) {
            faults.push_back({{name, line, column}, "the file is not valid UTF-8", "save the file as UTF-8"});
            return false;
        }
        if (c == '\t' && indentation) {
            // Blank and comment lines don't matter.
            const auto rest = text.find_first_not_of(" \t\r", at);
            if (rest != std::string_view::npos && text[rest] != '\n' && text[rest] != '#') {
                faults.push_back({{name, line, column}, "the indentation contains a tab", "indent with spaces"});
                indentation = false;
            }
        } else if ((c < 0x20 && c != '\t' && c != '\n' && c != '\r') || c == 0x7f) {
            faults.push_back({{name, line, column}, "the file contains a control character", "remove it"});
            return false;
        } else if (c != ' ' && c != '\t') {
            indentation = false;
        }
        at += length;
        ++column;
        if (c == '\n') {
            ++line;
            column = 1;
            indentation = true;
        }
        if (faults.size() - before >= most_faults) break;
    }
    return faults.size() == before;
}

std::string hint_for(const YAML::ParserException& fault, std::string_view text) {
    const std::string& what = fault.msg;
    const auto position = std::min(static_cast<std::size_t>(std::max(fault.mark.pos, 0)), text.size());
    if (position > 0 && text.substr(position - 1).starts_with("${"))
        return "inside { } and [ ] a placeholder needs quotes: \"${NAME}\"";
    if (text.substr(position).starts_with("```")) return "remove the Markdown fences";
    if (const auto space = text.substr(0, position).find(":\u00a0"); space != std::string_view::npos)
        return "line " + std::to_string(std::ranges::count(text.substr(0, space), '\n') + 1) +
               " has a no-break space after a colon: replace it with a plain space";
    if (what.find("illegal map value") != std::string::npos) {
        return "quote a value that contains ': ' or ends with ':', and put each key on its own line";
    }
    if (what.find("end of map") != std::string::npos) return "check the indentation of this line and of the ones above";
    if (what.find("end of sequence") != std::string::npos) return "check the brackets and commas of this list";
    if (what.find("unknown token") != std::string::npos) return "quote a string that begins with a special character";
    return "see docs/reference/configuration.md for an example";
}

// Adds the top-level keys of a further document to `root`.
void merge_document(Node& root, Node document, const Location& start, std::vector<Diagnostic>& faults) {
    if (document.kind == Node::Kind::nothing) return;
    if (holds_settings(document) && is_for_a_spring_profile(document))
        faults.push_back({start, "the settings of Nebis are in a document for one Spring profile",
                          "Nebis does not select profiles: move them to the main document, and use ${NAME} for values "
                          "that differ"});
    if (root.kind == Node::Kind::nothing) {
        root = std::move(document);
    } else if (root.kind != Node::Kind::map || document.kind != Node::Kind::map ||
               (holds_settings(root) && holds_settings(document))) {
        faults.push_back({start, "a second document begins here",
                          "the settings of Nebis must be in one document: remove the '---' and merge them"});
    } else {
        std::ranges::move(document.members, std::back_inserter(root.members));
    }
}

}  // namespace

bool holds_settings(const Node& root) {
    return std::ranges::any_of(root.members, [](const Node::Member& top) {
        return is_settings_path(top.first.text) ||
               std::ranges::any_of(top.second.members, [&](const Node::Member& inner) {
                   return is_settings_path(top.first.text + "." + inner.first.text);
               });
    });
}

Node read_yaml(std::string_view text, const std::string& name, std::vector<Diagnostic>& faults) {
    if (text.size() > largest_file) {
        faults.push_back(
            {{name, 0, 0}, "the file is larger than 1 MiB", "check that the path names the configuration file"});
        return {};
    }
    if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // a byte order mark
    // YAML counts a lone CR as a line break, but the parser does not: a first comment would hide the whole file.
    std::string with_line_feeds(text);
    for (std::size_t at = 0; at < text.size(); ++at)
        if (text[at] == '\r' && !text.substr(at).starts_with("\r\n")) with_line_feeds[at] = '\n';
    text = with_line_feeds;
    if (!check_bytes(text, name, faults)) return {};
    ViewBuffer buffer(text);
    std::istream stream(&buffer);
    const auto place = [&](const YAML::Mark& mark) { return Builder(name, faults).at(mark); };
    try {
        YAML::Parser parser(stream);
        Node root;
        for (std::size_t count = 0;; ++count) {
            Builder builder(name, faults);
            if (!parser.HandleNextDocument(builder)) return root;
            const Location start = builder.start();
            // The parser reports some stray characters as an endless series of empty documents.
            if (count == most_documents) {
                faults.push_back({start, "invalid YAML, or more than 64 documents", "check this line"});
                return {};
            }
            merge_document(root, std::move(builder).root(), start, faults);
        }
    } catch (const Enough&) {
    } catch (const YAML::ParserException& fault) {
        faults.push_back({place(fault.mark), "invalid YAML: " + fault.msg, hint_for(fault, text)});
    } catch (const YAML::Exception& fault) {
        faults.push_back(
            {place(fault.mark), "invalid YAML: " + fault.msg, "see docs/reference/configuration.md for an example"});
    }
    return {};
}

}  // namespace nebis::config

// SPDX-License-Identifier: Apache-2.0
#include "drivers.hpp"
#include "nebis/configuration.hpp"
#include "subcommands.hpp"
#include "terminal.hpp"

#include <boost/json.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <memory>
#include <sstream>
#include <system_error>

namespace nebis::app {
namespace {

struct InitFlags {
    std::string store, upstream;
    std::string header, cookie;  ///< the users' credential
    std::vector<std::string> receipt_paths;
    bool print = false, receipts = false;

    bool needs_credential() const { return !upstream.empty() && header.empty() && cookie.empty(); }
};

std::string yaml_string(const std::string& text) { return boost::json::serialize(boost::json::string(text)); }

std::string first_caller(const InitFlags& flags) {
    std::string text =
        "      callers:\n"
        "        users:  # A stored response goes only to a retry with the same credential.\n"
        "          type: credential-bound\n";
    if (!flags.header.empty()) text += "          header: " + yaml_string(flags.header) + "\n";
    if (!flags.cookie.empty()) text += "          cookie: " + yaml_string(flags.cookie) + "\n";
    if (!flags.needs_credential()) return text;
    return text +
           "          # Name that credential. Otherwise any cookie that changes between tries refuses a retry.\n"
           "          # header: Authorization\n"
           "          # cookie: sid\n";
}

/// Without `--receipts`, the route is a comment.
std::string receipts_route(const InitFlags& flags) {
    const std::string receipts = R"(receipts: {secret: "${NEBIS_RECEIPTS_SECRET}"})";
    std::string paths;
    for (const std::string& path : flags.receipt_paths) paths += (paths.empty() ? "" : ", ") + yaml_string(path);
    const std::string indent = paths.empty() ? "        # " : "        ";
    std::string text =
        "        # Receipts settle failures without an operator. The service needs a middleware with the same\n"
        "        # secret, and a declaration for each of these paths: docs/gateway/receipts.md\n";
    text += indent + "with-receipts:\n";
    text += indent + "  paths: [" + (paths.empty() ? "/orders" : paths) + "]\n";
    for (const char* line : {"caller: users", "key-required: false", receipts.c_str()})
        text += indent + "  " + line + "\n";
    return text;
}

std::string first_yaml(const InitFlags& flags) {
    std::string text =
        "# `nebis config schema` describes every setting.\n"
        "nebis:\n"
        "  idempotent:\n"
        "    record-expire-hours: 24  # How long a repeat gets the first response.\n"
        "    datasources:\n"
        "      primary:  # The store for the records. All instances must share it.\n";
    text += flags.store.empty() ? "        driver: sqlite\n        path: nebis.db\n"
                                : "        url: " + yaml_string(flags.store) + "\n";
    text += "        create-schema: true\n";
    if (flags.upstream.empty()) return text;
    return text +
           "    gateway:\n"
           "      listen: 127.0.0.1:8080  # Write 0.0.0.0:8080 for clients on other machines.\n"
           "      upstream: " +
           yaml_string(flags.upstream) +
           "  # Clients must not reach it directly.\n"
           "      # admin: 127.0.0.1:9090  # The dashboard, /healthz and /metrics.\n" +
           first_caller(flags) +
           "      routes:  # Add further routes here.\n"
           "        default:  # Protects every other write that has an Idempotency-Key header.\n"
           "          caller: users\n"
           "          key-required: false\n" +
           receipts_route(flags);
}

std::string first_properties(const InitFlags& flags) {
    std::string text =
        "# If your methods return failures, say which values those are. All others are replayed.\n"
        "# nebis.idempotent.failure-expression=#result.code != 200\n";
    text += flags.store.empty() ? "# Nebis creates its tables in the application's database.\n"
                                : "# The store for the records. All instances must share it.\n"
                                  "nebis.idempotent.datasources.primary.url=" +
                                      flags.store + "\n";
    return text + "nebis.idempotent.datasources.primary.create-schema=true\n";
}

/// A value with a placeholder is checked at the start, when its variable is set.
Result<void> check_init_flags(const InitFlags& flags) {
    OpenOptions options;
    const auto set = [&](const char* key, const std::string& value) {
        if (!value.empty() && value.find("${") == std::string::npos) options.sets.push_back(key + value);
    };
    set("datasources.primary.url=", flags.store);
    set("gateway.upstream=", flags.upstream);
    for (std::size_t i = 0; i < flags.receipt_paths.size(); ++i) {
        const std::string route = "gateway.routes.receipts-" + std::to_string(i + 1);
        options.sets.insert(options.sets.end(), {route + ".paths=" + flags.receipt_paths[i], route + ".caller=public"});
    }
    const auto configuration = Configuration::load({}, program_drivers(), options);
    if (!configuration) return configuration.error();
#ifdef NEBIS_BUILD_GATEWAY
    if (configuration->has_section("gateway")) return gateway::check(*configuration, program_drivers());
#endif
    return {};
}

std::error_code write_new_file(const std::filesystem::path& file, const std::string& text, mode_t mode) {
    std::error_code failure;
    if (file.has_parent_path()) std::filesystem::create_directories(file.parent_path(), failure);
    if (failure) return failure;
    const int descriptor = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (descriptor < 0) return {errno, std::generic_category()};
    if (const auto written = ::write(descriptor, text.data(), text.size()); written != std::ssize(text))
        failure = {written < 0 ? errno : ENOSPC, std::generic_category()};
    if (::close(descriptor) != 0) failure = {errno, std::generic_category()};
    if (failure) ::unlink(file.c_str());
    return failure;
}

std::string check_credential_name(const std::string& name) {
    constexpr std::size_t max_bytes = 128;
    const bool is_token = std::ranges::all_of(name, [](char c) {
        return c > ' ' && c <= '~' && std::string_view("\"(),/:;<=>?@[\\]{}").find(c) == std::string_view::npos;
    });
    return is_token && !name.empty() && name.size() <= max_bytes ? "" : "write only the name, without its value";
}

/// Leaves the flags as they are if the user does not know.
void ask_for_credential(InitFlags& flags) {
    constexpr int max_questions = 3;
    std::cerr << "A stored response goes only to the user who sent the request. What identifies your users?\n";
    for (int i = 0; i < max_questions; ++i) {
        std::cerr << "Type `header Authorization`, or `cookie` and its name, or nothing to decide later: ";
        std::string line, kind, name, more;
        std::getline(std::cin, line);
        std::istringstream(line) >> kind >> name >> more;
        if (kind.empty()) return;
        if ((kind != "header" && kind != "cookie") || !check_credential_name(name).empty() || !more.empty()) continue;
        (kind == "header" ? flags.header : flags.cookie) = name;
        return;
    }
}

struct InitKind {
    const char *name, *description, *file, *next;
    std::string (*text)(const InitFlags&);
};

ExitCode run_init(const InitKind& kind, InitFlags flags) {
    if (flags.receipts && flags.receipt_paths.empty())
        return report(Error(ErrorKind::misconfigured, "--receipts needs paths", {},
                            "name those on which the service writes receipts, as in --receipts /orders"));
    if (const auto checked = check_init_flags(flags); !checked) return report(checked.error());
    const bool is_interactive = !flags.print && isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0;
    if (flags.needs_credential() && is_interactive && ::access(kind.file, F_OK) != 0) ask_for_credential(flags);
    const std::string text = kind.text(flags), file = kind.file;
    if (flags.print) {
        print_line(text.substr(0, text.size() - 1));
        return ExitCode::done;
    }
    const bool may_have_password = flags.store.find_first_of("@?") != std::string::npos;
    if (const std::error_code failure = write_new_file(file, text, may_have_password ? 0600 : 0666)) {
        print_note("nebis: cannot create " + file + ": " + failure.message() + "; --print shows the settings to add");
        return failure == std::errc::file_exists ? ExitCode::refused : ExitCode::failed;
    }
    const char* const name_credential =
        flags.needs_credential() ? "name your users' credential in it, as `header` or `cookie` under\n"
                                   "callers.users. Otherwise a cookie that changes between tries refuses a retry. Then "
                                 : "";
    const char* const add_middleware = flags.receipts
                                           ? "add the receipt middleware to the service, and give both\n"
                                             "one NEBIS_RECEIPTS_SECRET, such as from `openssl rand -hex 32`. Then "
                                           : "";
    print_line("Wrote " + file + (may_have_password ? ", which only you can read" : "") + ". Next, " + name_credential +
               add_middleware + kind.next);
    return ExitCode::done;
}

std::string check_url_characters(const std::string& url) {
    const bool plain = std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~' && c != '\\'; });
    return plain && !url.empty() ? "" : "write a URL, with %-escapes for spaces, backslashes and non-ASCII characters";
}

}  // namespace

void add_init(CLI::App& app, ExitCode& code) {
    auto flags = std::make_shared<InitFlags>();
    auto* init = app.add_subcommand("init", "Write a first configuration");
    init->require_subcommand(1);
    const auto add = [&](const InitKind& kind) {
        auto* command = init->add_subcommand(kind.name, kind.description);
        command->add_option("--store", flags->store, "The store's URL, such as postgres://shop@db/shop")
            ->check(check_url_characters);
        command->add_flag("--print", flags->print, "Print the settings instead of writing the file");
        command->callback([kind, flags, &code] { code = run_init(kind, *flags); });
        return command;
    };
#ifdef NEBIS_BUILD_GATEWAY
    auto* for_gateway = add({"gateway", "Write nebis.yaml for the gateway", "nebis.yaml",
                             "run:\n  nebis gateway --config nebis.yaml", first_yaml});
    for_gateway->add_option("--upstream", flags->upstream, "The service's URL")
        ->required()
        ->check(check_url_characters);
    for_gateway->add_option("--header", flags->header, "The header that identifies a user, such as Authorization")
        ->check(check_credential_name);
    for_gateway->add_option("--cookie", flags->cookie, "The cookie that identifies a user, such as sid")
        ->check(check_credential_name);
    for_gateway
        ->add_option_function<std::vector<std::string>>(
            "--receipts",
            [flags](const std::vector<std::string>& paths) {
                flags->receipts = true;
                std::ranges::copy_if(paths, std::back_inserter(flags->receipt_paths),
                                     [](const std::string& path) { return !path.empty(); });
            },
            "The paths on which the service writes receipts, such as /orders")
        ->expected(0, CLI::detail::expected_max_vector_size)
        ->delimiter(',')
        ->type_name("PATH");
#endif
    add({"spring", "Write src/main/resources/application.properties", "src/main/resources/application.properties",
         "add io.nebis:nebis-spring-boot-starter, and annotate a method:\n"
         R"(  @Idempotent(bizType = "pay", effects = "external", keyFromHeader = "Idempotency-Key"))",
         first_properties});
    add({"cpp", "Write nebis.yaml for a C++ or C program", "nebis.yaml",
         "link Nebis::starter, and open the engine:\n"
         R"(  auto engine = nebis::Engine::open("nebis.yaml").value();)",
         first_yaml});
    init->footer(
        "Without --store, Spring uses the application's database, and the others use\n"
        "the SQLite file nebis.db. No file is overwritten.\n\n"
        "Examples:\n"
        "  nebis init gateway --upstream http://127.0.0.1:3000 --header Authorization\n"
        "  nebis init cpp --store 'postgres://shop:${DB_PASSWORD}@db/shop'\n\n"
        "Exit codes: 0 written, 2 usage, 4 the file exists, 5 invalid URL.");
}

}  // namespace nebis::app

// SPDX-License-Identifier: Apache-2.0
#include "client/errors.hpp"

namespace nebis::mongodb {
namespace {

Error outage_error(const std::string& code, bool wrote, std::string message, std::string detail,
                   std::string hint = {}) {
    return Error(wrote ? ErrorKind::maybe_applied : ErrorKind::unavailable, std::move(message), std::move(detail),
                 std::move(hint))
        .with_code("mongodb-" + code);
}

}  // namespace

Error setup_error(const std::string& code, std::string message, std::string hint, std::string detail) {
    return Error(ErrorKind::misconfigured, std::move(message), std::move(detail), std::move(hint))
        .with_code("mongodb-" + code);
}

Error server_error(View failure, bool wrote) {
    std::string detail = "error " + std::to_string(failure.number("code"));
    if (failure.has("codeName")) detail.append(" ").append(failure.text("codeName").substr(0, 80));
    switch (failure.number("code")) {
        case 13:  // Unauthorized
            return setup_error("rights", "the MongoDB user lacks a required privilege",
                               "log in as a user with the role readWrite on this database", detail);
        case 121:  // DocumentValidationFailure
            return setup_error("validator", "a validator of the MongoDB collection refused a document",
                               "remove the validator with collMod", detail);
        case 50:   // MaxTimeMSExpired
        case 64:   // WriteConcernFailed
        case 100:  // UnsatisfiableWriteConcern
            return outage_error("timeout", wrote, "MongoDB did not complete the command in time", detail,
                                "check its load, and that a majority of its members is up and holds data");
        case 91:     // ShutdownInProgress
        case 134:    // ReadConcernMajorityNotAvailableYet
        case 189:    // PrimarySteppedDown
        case 10107:  // NotWritablePrimary
        case 11600:  // InterruptedAtShutdown
        case 11602:  // InterruptedDueToReplStateChange
        case 13435:  // NotPrimaryNoSecondaryOk
        case 13436:  // NotPrimaryOrSecondary
            return outage_error("failover", wrote, "the MongoDB primary is changing", detail);
        default: return outage_error("command", wrote, "a MongoDB command failed", detail, "see the server's log");
    }
}

Error client_error(const bson_error_t& failure, bool wrote) {
    const std::string detail = failure.message;
    // libmongoc also reports a connection that breaks during the login as a failed login.
    if (failure.domain == MONGOC_ERROR_CLIENT && failure.code == MONGOC_ERROR_CLIENT_AUTHENTICATE &&
        detail.find("socket") == std::string::npos)
        return setup_error("login", "MongoDB refused the login",
                           "check the user and the password; if the user was created in the database admin, add "
                           "authSource=admin to `url`",
                           detail);
    if (failure.domain == MONGOC_ERROR_SERVER_SELECTION)
        return outage_error(
            "unreachable", false, "no MongoDB primary can be reached", detail,
            "check the hosts, replicaSet and TLS options in `url`, and that a majority of the members is up");
    return outage_error("connection", wrote, "the connection to MongoDB failed", detail);
}

bool is_transient(const Error& error) {
    return error.code() == "mongodb-connection" || error.code() == "mongodb-failover";
}

}  // namespace nebis::mongodb

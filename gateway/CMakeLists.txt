# The reverse proxy of `nebis gateway`. It is linked into that program and is not installed as a library.
nebis_library(nebis_gateway STATIC
    gateway.cpp routes.cpp demo/shop.cpp
    net/address.cpp net/body.cpp net/head.cpp net/loop.cpp net/socket.cpp net/tls.cpp
    setup/engine_request.cpp setup/route_warnings.cpp setup/webhook_route.cpp proxy/mismatch.cpp outcomes/replay.cpp
    setup/keys.cpp setup/paths.cpp setup/route.cpp setup/route_callers.cpp setup/route_moves.cpp setup/router.cpp setup/setup.cpp setup/upstream.cpp
    proxy/acceptor.cpp proxy/access_log.cpp proxy/attempt.cpp proxy/client.cpp proxy/connect.cpp proxy/forwarding.cpp
    proxy/metrics.cpp proxy/protection.cpp proxy/relay.cpp proxy/stripe.cpp proxy/worker.cpp
    proxy/admission.cpp proxy/deliveries.cpp
    capacity/body_budget.cpp capacity/memory.cpp capacity/patience.cpp capacity/refusals.cpp capacity/room.cpp
    upstream/balancer.cpp upstream/health_check.cpp upstream/pool.cpp
    process/exit_timer.cpp process/file_watch.cpp process/notice.cpp process/standby.cpp
    admin/fleet_metrics.cpp admin/server.cpp proxy/dtm.cpp
    outcomes/receipt_wire.cpp outcomes/receipts.cpp outcomes/route_resolver.cpp proxy/receipt_attempt.cpp
    setup/default_route.cpp setup/private_paths.cpp setup/section.cpp upstream/inquiry.cpp
)
target_include_directories(nebis_gateway PUBLIC include . "${Nebis_SOURCE_DIR}/adapters/http" PRIVATE ${NEBIS_PRIVATE_INCLUDES})
target_link_libraries(nebis_gateway PUBLIC Nebis::http nebis_dashboard PRIVATE OpenSSL::SSL OpenSSL::Crypto event_core)

add_subdirectory(callers)
add_subdirectory(conformance)
target_link_libraries(nebis_gateway PUBLIC nebis_gateway_callers)

"""client.py ADDRESS: sends one charge twice, then another amount under the same key."""
import json
import sys

import grpc  # type: ignore[import-untyped]
import shop_pb2  # type: ignore[import-not-found]

# [retries]
RETRIES = {"methodConfig": [{
    "name": [{"service": "shop.Payments"}],
    "retryPolicy": {"maxAttempts": 5, "initialBackoff": "0.1s", "maxBackoff": "2s", "backoffMultiplier": 2,
                    "retryableStatusCodes": ["UNAVAILABLE", "ABORTED"]},
}]}
channel = grpc.insecure_channel(sys.argv[1], [("grpc.service_config", json.dumps(RETRIES))])
# [/retries]
charge = channel.unary_unary("/shop.Payments/Charge", shop_pb2.ChargeRequest.SerializeToString,
                             shop_pb2.ChargeReply.FromString)

for cents in (500, 500, 900):
    try:
        reply, call = charge.with_call(shop_pb2.ChargeRequest(order_id="A-17", cents=cents), timeout=30,
                                       metadata=[("idempotency-key", "6f1c0a52-pay-A-17")])
        replayed = "idempotency-replayed" in dict(call.trailing_metadata())
        print(f"{cents} cents: charge {reply.charge_id}{', replayed' if replayed else ''}")
    except grpc.RpcError as error:
        print(f"{cents} cents: {error.code().name}: {error.details()}")

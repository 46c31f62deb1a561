#!/usr/bin/env python3
"""A real SDK accepts each delivery that the gateway forwards, and refuses the altered one that the gateway refuses.

The first run installs webhook_sdks.txt from PyPI into ~/.cache/nebis.
"""
import os
import sys
import urllib.parse
from collections.abc import Callable
from importlib import import_module
from pathlib import Path

from deliveries import SECRET, WebhookTest
from support import HERE, main

sys.path.append(str(HERE.parents[1] / "tools"))
import downloads


def enter_environment() -> None:
    folder = downloads.webhook_sdks()
    if Path(sys.prefix).name == folder.name:
        return
    os.execv(folder / "bin/python", [folder / "bin/python", *sys.argv])


class Sdks(WebhookTest):
    def assert_agrees(self, provider: str, verify: Callable[[str, dict], object],
                      refusal: type[Exception] = AssertionError) -> None:
        self.start_providers()
        body, headers = self.signed(provider, "e1")
        self.assert_fresh(self.deliver(provider, (body, headers)), 200)
        verify(self.service.last.body.decode(), dict(self.service.last.headers))
        altered = body.replace(b"tea", b"jam")
        self.assertRaises(refusal, verify, altered.decode(), headers)
        self.assert_problem(self.deliver(provider, (altered, headers)), 401, "unauthenticated")

    def test_stripe(self) -> None:
        sdk = import_module("stripe")
        self.assert_agrees("stripe", lambda body, headers: sdk.WebhookSignature.verify_header(
            body, headers["Stripe-Signature"], SECRET, 300), sdk.SignatureVerificationError)

    def test_github(self) -> None:
        sdk = import_module("gidgethub.sansio")
        self.assert_agrees("github", lambda body, headers: sdk.validate_event(
            body.encode(), signature=headers["X-Hub-Signature-256"], secret=SECRET), sdk.ValidationFailure)

    def test_shopify(self) -> None:
        app = import_module("shopify_app").ShopifyApp("client", SECRET)
        self.assert_agrees("shopify", lambda body, headers: self.assertTrue(app.verify_webhook_req(
            {"method": "POST", "url": "http://shop.test/shopify", "headers": headers, "body": body}).ok))

    def test_standard_webhooks(self) -> None:
        sdk = import_module("standardwebhooks")
        self.assert_agrees("standard-webhooks", sdk.Webhook(SECRET).verify, sdk.WebhookVerificationError)

    def test_wechat_pay(self) -> None:
        sdk = import_module("wechatpayv3.utils")
        key = sdk.load_public_key(self.signer.public.read_text())
        self.assert_agrees("wechat-pay", lambda body, headers: self.assertTrue(sdk.rsa_verify(
            headers["Wechatpay-Timestamp"], headers["Wechatpay-Nonce"], body, headers["Wechatpay-Signature"], key)))

    def test_alipay(self) -> None:
        client = import_module("alipay").AliPay("1", app_private_key_string=self.signer.key.read_text(),
                                                alipay_public_key_string=self.signer.public.read_text())

        def verify(body: str, _: dict) -> None:
            fields = dict(urllib.parse.parse_qsl(body))
            self.assertTrue(client.verify(fields, fields.pop("sign")))

        self.assert_agrees("alipay", verify)


if __name__ == "__main__":
    enter_environment()
    main()

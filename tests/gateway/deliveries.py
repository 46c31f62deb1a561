"""Signs webhook deliveries as each provider does. webhook_sdks_test.py checks them against real SDKs."""
import base64
import hmac
import json
import tempfile
import time
import urllib.parse
from pathlib import Path

from pki import Signer, openssl
from support import GatewayTest
from wire import Message

SECRET = "whsec_" + base64.b64encode(b"0123456789abcdefghijklmn").decode()
PROVIDERS = ("stripe", "github", "shopify", "standard-webhooks", "wechat-pay", "alipay", "hmac")
Delivery = tuple[bytes, dict[str, str]]


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def mac(text: str, secret: bytes = SECRET.encode(), algorithm: str = "sha256") -> bytes:
    return hmac.digest(secret, text.encode(), algorithm)


class WebhookTest(GatewayTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.signer = Signer(Path(cls.enterClassContext(tempfile.TemporaryDirectory())), "provider")

    def start_providers(self, **settings: object) -> None:
        """Each provider gets the paths below its name."""
        webhooks = {name: {"secret": SECRET} for name in PROVIDERS}
        webhooks["wechat-pay"] = {"secret_file": str(self.signer.public)}
        webhooks["alipay"] = {"secret": "".join(self.signer.public.read_text().splitlines()[1:-1])}
        webhooks["hmac"] |= {"header": "X-Signature", "algorithm": "sha512", "signed_text": "v0:{X-Time}:{body}"}
        routes = {name: {"paths": f"/{name}/**", "webhook": {"provider": name, **webhooks[name]}} for name in PROVIDERS}
        routes["hmac"] |= {"key_expression": "#request.id", "noise": ["/sent"]}
        self.start(routes=routes, **settings)
        self.answer(200, b"success")

    def rsa(self, text: bytes) -> str:
        return encoded(openssl("dgst", "-sha256", "-sign", self.signer.key, data=text))

    def signed(self, provider: str, event: str, age: int = 0, charset: str = "utf-8") -> Delivery:
        now = str(int(time.time()) - age)
        if provider == "alipay":
            fields = {"charset": charset, "notify_id": event, "notify_time": now, "subject": "绿茶 tea+cup"}
            text = "&".join(f"{name}={value}" for name, value in fields.items())
            form = {"sign_type": "RSA2", "sign": self.rsa(text.encode(charset)), **dict(reversed(fields.items()))}
            return (urllib.parse.urlencode(form, encoding=charset).encode(),
                    {"Content-Type": f"application/x-www-form-urlencoded; charset={charset}"})
        body = json.dumps({"id": event, "object": "event", "item": "tea", "sent": now})
        if provider == "wechat-pay":
            return body.encode(), {"Wechatpay-Timestamp": now, "Wechatpay-Nonce": "n1",
                                   "Wechatpay-Signature": self.rsa(f"{now}\nn1\n{body}\n".encode())}
        standard = encoded(mac(f"{event}.{now}.{body}", base64.b64decode(SECRET[6:])))
        return body.encode(), {
            "stripe": {"Stripe-Signature": f"t={now},v1={'0' * 64},v1={mac(f'{now}.{body}').hex()},v0=00"},
            "github": {"X-GitHub-Delivery": event, "X-Hub-Signature-256": "sha256=" + mac(body).hex()},
            "shopify": {"X-Shopify-Event-Id": event, "X-Shopify-Webhook-Id": f"w-{event}",
                        "X-Shopify-Triggered-At": now, "X-Shopify-Topic": "orders/paid",
                        "X-Shopify-Shop-Domain": "tea.test", "X-Shopify-Hmac-Sha256": encoded(mac(body))},
            "standard-webhooks": {"webhook-id": event, "webhook-timestamp": now,
                                  "webhook-signature": f"v1,AAAA v1,{standard}"},
            "hmac": {"X-Time": now, "X-Signature": "v0=" + encoded(mac(f"v0:{now}:{body}", algorithm="sha512"))},
        }[provider]

    def deliver(self, path: str, delivery: Delivery) -> Message:
        return self.post(None, *delivery, target=f"/{path}")

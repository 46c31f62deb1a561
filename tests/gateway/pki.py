"""Keys, certificates and JWTs, made with the openssl program."""
import base64
import hmac
import json
import ssl
import subprocess


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


class Certificate:
    """Without an issuer, it is a certificate authority."""

    def __init__(self, folder, name, issuer=None, names="DNS:localhost,IP:127.0.0.1"):
        self.file, self.key = str(folder / f"{name}.pem"), str(folder / f"{name}.key")
        signed = [] if issuer is None else ["-CA", issuer.file, "-CAkey", issuer.key, "-addext",
                                            f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE"]
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", 2,
                "-subj", f"/CN={name}", "-keyout", self.key, "-out", self.file, *signed)

    def server_context(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.file, self.key)
        return context

    def client_context(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.file)
        return context


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def jwt(header, claims, sign):
    text = ".".join(base64url(json.dumps(part).encode()) for part in (header, claims))
    return f"{text}.{base64url(sign(text.encode()))}"


def hmac_jwt(secret, claims):
    return jwt({"alg": "HS256"}, claims, lambda text: hmac.digest(secret, text, "sha256"))


class Signer:
    """An RSA key that signs RS256 tokens."""

    def __init__(self, folder, name):
        self.name, self.key, self.public = name, folder / f"{name}.key", folder / f"{name}.pub"
        openssl("genrsa", "-out", self.key, 2048)
        openssl("rsa", "-in", self.key, "-pubout", "-out", self.public)

    def jwk(self):
        modulus = openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().strip().partition("=")[2]
        return {"kty": "RSA", "kid": self.name, "use": "sig", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}

    def token(self, claims):
        return jwt({"alg": "RS256", "kid": self.name}, claims,
                   lambda text: openssl("dgst", "-sha256", "-sign", self.key, data=text))

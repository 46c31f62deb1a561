"""CoAP messages (RFC 7252), a device that sends them one by one, and a relay that loses them."""
import dataclasses
import select
import socket
import threading

CON, NON, ACK = 0, 1, 2
LOCATION_PATH, URI_PATH, CONTENT_FORMAT, MAX_AGE, URI_QUERY = 8, 11, 12, 14, 15
BLOCK2, BLOCK1, SIZE1, NO_RESPONSE, KEY, REPLAYED = 23, 27, 60, 258, 65001, 65004


@dataclasses.dataclass
class Message:
    type: int
    code: int  # class * 100 + detail
    id: int
    token: bytes = b""
    options: list = dataclasses.field(default_factory=list)
    payload: bytes = b""

    def option(self, number):
        return next((value for found, value in self.options if found == number), None)

    def encode(self):
        def split(n):
            return (n, b"") if n < 13 else (13, bytes([n - 13])) if n < 269 else (14, (n - 269).to_bytes(2, "big"))

        out = bytes([0x40 | self.type << 4 | len(self.token), self.code // 100 << 5 | self.code % 100])
        out += self.id.to_bytes(2, "big") + self.token
        last = 0
        for number, value in sorted(self.options, key=lambda option: option[0]):
            (delta, more_delta), (size, more_size) = split(number - last), split(len(value))
            out += bytes([delta << 4 | size]) + more_delta + more_size + value
            last = number
        return out + (b"\xff" + self.payload if self.payload else b"")

    @classmethod
    def decode(cls, data):
        at = 4 + (data[0] & 15)
        code = (data[1] >> 5) * 100 + (data[1] & 31)
        message = cls(data[0] >> 4 & 3, code, int.from_bytes(data[2:4], "big"), data[4:at])
        number = 0
        while at < len(data) and data[at] != 0xFF:
            fields = [data[at] >> 4, data[at] & 15]
            at += 1
            for i, field in enumerate(fields):
                if field >= 13:
                    fields[i] = (13, 269)[field - 13] + int.from_bytes(data[at:at + field - 12], "big")
                    at += field - 12
            number += fields[0]
            message.options.append((number, data[at:at + fields[1]]))
            at += fields[1]
        message.payload = data[at + 1:]
        return message


def loopback_socket():
    own = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    own.bind(("127.0.0.1", 0))
    return own


class Device:
    def __init__(self, port, patience):
        self.socket = loopback_socket()
        self.socket.connect(("127.0.0.1", port))
        self.socket.settimeout(patience)
        self.ids = iter(range(1, 65536))

    def request(self, path, key=None, payload=b"", query=(), options=(), kind=CON, code=2):
        number = next(self.ids)
        options = [*((URI_PATH, part.encode()) for part in path.split("/")),
                   *((URI_QUERY, part.encode()) for part in query), *options]
        if key is not None:
            options.append((KEY, key if isinstance(key, bytes) else key.encode()))
        return Message(kind, code, number, number.to_bytes(2, "big"), options, payload)

    def send(self, message):
        self.socket.send(message.encode())

    def receive(self):
        return Message.decode(self.socket.recv(2048))

    def exchange(self, message):
        self.send(message)
        return self.receive()

    def post(self, *arguments, **named):
        return self.exchange(self.request(*arguments, **named))


class LossyRelay:
    """Passes datagrams between one client and the server, except for the responses that `lose` picks."""

    def __init__(self, port, lose):
        self.socket = loopback_socket()
        self.port = self.socket.getsockname()[1]
        self.lost = 0
        self.closing = False
        self.thread = threading.Thread(target=self.relay, args=(("127.0.0.1", port), lose))
        self.thread.start()

    def relay(self, server, lose):
        client = None
        while not self.closing:
            if not select.select([self.socket], [], [], 0.05)[0]:
                continue
            data, sender = self.socket.recvfrom(2048)
            if sender != server:
                client = sender
                self.socket.sendto(data, server)
            elif self.lost == 0 and lose(Message.decode(data)):
                self.lost += 1
            else:
                self.socket.sendto(data, client)

    def close(self):
        self.closing = True
        self.thread.join()
        self.socket.close()

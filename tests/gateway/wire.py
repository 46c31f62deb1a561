"""A byte-level HTTP/1.1 client and a scripted service. Unlike the standard library's, they hide and repair nothing."""
import contextlib
import json
import socket
import struct
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))
from ports import free_port

PATIENCE = 30  # seconds; only a failing test waits this long


class Closed(Exception):
    """The peer closed or reset the connection before the message was complete."""


class Message:
    def __init__(self, line, headers):
        self.line, self.headers, self.body, self.trailers = line, headers, b"", []
        self.method, self.target = line.split(" ")[:2]

    def all(self, name):
        return [value for field, value in self.headers if field.lower() == name.lower()]

    def get(self, name):
        return ", ".join(self.all(name)) if self.all(name) else None

    def json(self):
        return json.loads(self.body)

    @property
    def status(self):
        return int(self.line.split(" ")[1])

    @property
    def problem(self):
        if self.get("Content-Type") != "application/problem+json" or not self.body:
            return None
        return self.json()["type"].removeprefix("urn:nebis:problem:")

    def __repr__(self):
        return f"<{self.line} {self.headers} {self.body[:400]}>"


def pairs(headers):
    return list(headers.items() if isinstance(headers, dict) else headers)


def head(line, headers=()):
    fields = "".join(f"{name}: {value}\r\n" for name, value in pairs(headers))
    return f"{line}\r\n{fields}\r\n".encode("latin-1")


def chunk(data):
    return b"%x\r\n%s\r\n" % (len(data), data)


def request(method, target, headers=(), body=None):
    """Adds Host and, if there is a body, Content-Length."""
    headers = pairs(headers)
    if not any(name.lower() == "host" for name, _ in headers):
        headers.insert(0, ("Host", "shop.test"))
    if body is not None:
        headers.append(("Content-Length", len(body)))
    return head(f"{method} {target} HTTP/1.1", headers) + (body or b"")


class Connection:
    def __init__(self, sock):
        sock.settimeout(PATIENCE)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket, self.file = sock, sock.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.file.close()
        self.socket.close()

    def reset(self):
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.close()

    def send(self, data):
        self.socket.sendall(data)
        return self

    def read(self, count):
        try:
            data = self.file.read(count)
        except ConnectionResetError as error:
            raise Closed from error
        if len(data) < count:
            raise Closed
        return data

    def rest(self):
        """Returns all bytes until the peer closes the connection."""
        data = b""
        with contextlib.suppress(ConnectionResetError):
            while more := self.file.read1(65536):
                data += more
        return data

    def line(self):
        try:
            line = self.file.readline()
        except ConnectionResetError as error:
            raise Closed from error
        if not line.endswith(b"\n"):
            raise Closed
        assert line.endswith(b"\r\n"), f"a line ends without CR: {line!r}"
        return line[:-2].decode("latin-1")

    def fields(self):
        return [(line.partition(":")[0], line.partition(":")[2].strip(" \t")) for line in iter(self.line, "")]

    def head(self):
        return Message(self.line(), self.fields())

    def chunk(self):
        """Returns the next chunk, or nothing for the last one."""
        size = int(self.line().partition(";")[0], 16)
        if size == 0:
            return b""
        data = self.read(size)
        assert self.line() == "", "a chunk is longer than its size"
        return data

    def chunks(self, count):
        """Returns `count` bytes of a chunked body, however they were split."""
        data = b""
        while len(data) < count:
            more = self.chunk()
            assert more, "the body ended early"
            data += more
        return data

    def body(self, message, until_close=False):
        length, coding = message.get("Content-Length"), message.get("Transfer-Encoding")
        assert not (length and coding), f"two kinds of framing: {message}"
        if coding:
            message.body = b"".join(iter(self.chunk, b""))
            message.trailers = self.fields()
        elif length:
            message.body = self.read(int(length))
        elif until_close:
            message.body = self.rest()
        return message

    def response(self, method="POST"):
        message = self.head()
        if method == "HEAD" or message.status in (204, 304) or message.status < 200:
            return message
        return self.body(message, until_close=True)

    def reply(self, status=200, body=b"", headers=()):
        if not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), [("Content-Type", "application/json"), *pairs(headers)]
        if status in (204, 304):
            return self.send(head(f"HTTP/1.1 {status} Status", headers))
        return self.send(head(f"HTTP/1.1 {status} Status", [*pairs(headers), ("Content-Length", len(body))]) + body)

    def start_stream(self, content_type="text/event-stream", headers=()):
        fields = [("Content-Type", content_type), ("Transfer-Encoding", "chunked"), *pairs(headers)]
        return self.send(head("HTTP/1.1 200 OK", fields))


class Service:
    """Records every request and passes it to `handler(connection, request)`, on one thread for each connection.

    The default handler answers 201 with the number of the request.
    """

    def __init__(self, handler=None, tls=None, listening=True, port=0):
        self.handler = handler or self.create
        self.reads_body = True  # False: the handler gets the request after its head
        self.idle_seconds = None  # closes a connection that is idle for this long
        self.requests, self.connections, self.lock, self.tls = [], [], threading.Lock(), tls
        self.port = port or free_port()  # never an earlier service's: a gateway knows its records by the address
        self.listener = socket.socket()
        self.listener.bind(("127.0.0.1", self.port))
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.port}"
        if listening:
            self.listen()

    @staticmethod
    def create(connection, message):
        connection.reply(201, {"run": message.number})

    @property
    def runs(self):
        return len(self.requests)

    @property
    def last(self):
        return self.requests[-1]

    def listen(self):
        """Until this call, the port refuses connections."""
        self.listener.listen(512)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, sock):
        with contextlib.suppress(OSError, Closed), sock:
            with Connection(self.tls.wrap_socket(sock, server_side=True) if self.tls else sock) as connection:
                self.connections.append(connection)
                while not connection.file.closed:
                    message = connection.head()
                    connection.socket.settimeout(PATIENCE)
                    if self.reads_body:
                        connection.body(message)
                    with self.lock:
                        message.number, message.connection = len(self.requests) + 1, connection
                        self.requests.append(message)
                    self.handler(connection, message)
                    connection.socket.settimeout(self.idle_seconds)

    def close(self):
        for sock in [self.listener, *(connection.socket for connection in self.connections)]:
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)
        self.listener.close()

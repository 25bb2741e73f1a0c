"""RabbitMQ, Mosquitto and librdkafka's mock cluster on loopback ports, each with a client that sends to it."""

import base64
import getpass
import hashlib
import os
import queue
import signal
import sys
from contextlib import contextmanager
from ctypes import CDLL, c_char_p, c_size_t, c_void_p, create_string_buffer
from importlib import import_module
from unittest import mock

from harness import TIMEOUT_SECONDS, TOOLS, Server, free_port, is_listening, make_certificate, program, wait_for

# Debian's clients, also for a Python that is not Debian's.
sys.path.append("/usr/lib/python3/dist-packages")
kafka = import_module("confluent_kafka")
paho = import_module("paho.mqtt.client")
pika = import_module("pika")
NAMES = ("kafka", "rabbitmq", "mqtt")
GRANTS = [f"--runner-allow-plugin-network={name}" for name in NAMES]


def install(thalweg, *brokers):
    """Enables the plug-in of each broker, and makes a connection of the same name."""
    for broker in brokers:
        thalweg.cli("plugins", "install", broker.name)
        thalweg.cli("plugins", "enable", broker.name, "--yes")
        connect(thalweg, broker.name, broker)


def connect(thalweg, name, broker, secrets=None, **settings):
    body = {"settings": broker.settings | settings, "secrets": broker.secrets | (secrets or {})}
    thalweg.api.call("PUT", f"/thalweg/v1/connections/{name}", {"type": f"{broker.name}.broker", **body})


class Kafka:
    name = "kafka"

    def __init__(self, _, add_cleanup):
        self.library = library = CDLL("librdkafka.so.1")
        library.rd_kafka_new.restype = library.rd_kafka_mock_cluster_new.restype = c_void_p
        library.rd_kafka_mock_cluster_bootstraps.restype = c_char_p
        client = c_void_p(library.rd_kafka_new(0, None, create_string_buffer(512), c_size_t(512)))
        self.cluster = c_void_p(library.rd_kafka_mock_cluster_new(client, 3))
        add_cleanup(self.mock, "cluster_destroy")
        self.settings = {"servers": self.mock("cluster_bootstraps").decode(), "tls": "false"}
        self.secrets = {}
        self.properties = {"bootstrap.servers": self.settings["servers"], "log_level": 0}
        self.producer = kafka.Producer(self.properties | {"batch.num.messages": 200, "message.max.bytes": 4 << 20})
        add_cleanup(delattr, self, "producer")

    def mock(self, function, *arguments):
        return getattr(self.library, f"rd_kafka_mock_{function}")(self.cluster, *arguments)

    def refuse(self, request, *errors):
        """The next requests with this API key get these errors."""
        self.mock("push_request_errors", request, c_size_t(len(errors)), *errors)

    def create(self, name, partitions=3):
        """Returns the settings of a trigger that reads it."""
        self.mock("topic_create", name.encode(), partitions, 3)
        return {"topic": name, "from": "earliest"}

    def send(self, name, bodies, **options):
        for body in bodies:
            self.producer.produce(name, body, **options)
        assert self.producer.flush(TIMEOUT_SECONDS) == 0

    def restart(self):
        for action in ("broker_set_down", "broker_set_up"):
            for broker in (1, 2, 3):
                self.mock(action, broker)


class RabbitMQ:
    name = "rabbitmq"

    def __init__(self, folder, add_cleanup):
        program("rabbitmq-server")
        self.port, self.tls_port, mapper = free_port(), free_port(), free_port()
        self.settings = {"servers": f"127.0.0.1:{self.port}", "tls": "false", "user": "guest"}
        self.secrets = {"password": "guest"}
        self.certificate, key = make_certificate(folder)
        (folder / "rabbit.conf").write_text(
            f"listeners.tcp.1 = 127.0.0.1:{self.port}\nlisteners.ssl.1 = 127.0.0.1:{self.tls_port}\n"
            f"ssl_options.certfile = {self.certificate}\nssl_options.keyfile = {key}\n"
        )
        (folder / "plugins").write_text("[].")
        # Debian's `erl` only sets the first four variables, to where it would be installed.
        [programs] = TOOLS.glob("usr/lib/erlang/erts-*/bin")
        (folder / "erl").symlink_to(programs / "erlexec")
        environment = {
            "ROOTDIR": TOOLS / "usr/lib/erlang",
            "BINDIR": programs,
            "EMU": "beam",
            "PROGNAME": "erl",
            "PATH": f"{folder}:/usr/bin:/bin",
            "LANG": "C.UTF-8",
            "HOME": folder,
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": str(mapper),
            "RABBITMQ_NODENAME": "test@localhost",
            "RABBITMQ_MNESIA_BASE": folder,
            "RABBITMQ_LOG_BASE": folder,
            "RABBITMQ_CONFIG_FILE": folder / "rabbit.conf",
            "RABBITMQ_ENABLED_PLUGINS_FILE": folder / "plugins",
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none "
            "-kernel inet_dist_use_interface {127,0,0,1}",
        }
        for command, port in [(programs / "epmd", mapper), (TOOLS / "usr/lib/rabbitmq/bin/rabbitmq-server", self.tls_port)]:
            self.server = Server([command], port, folder / "log", env=environment, cwd=folder)
            add_cleanup(self.server.stop)
            self.server.start()

    @contextmanager
    def channel(self):
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port, connection_attempts=30)) as link:
            yield link.channel()

    def create(self, name, arguments=None):
        with self.channel() as channel:
            channel.queue_declare(name, durable=True, arguments=arguments)
        return {"queue": name}

    def send(self, name, bodies, **properties):
        with self.channel() as channel:
            channel.tx_select()
            for body in bodies:
                channel.basic_publish("", name, body, pika.BasicProperties(delivery_mode=2, **properties))
            channel.tx_commit()

    def send_encoded(self, name, messages):
        """Sends bodies with headers whose values are in AMQP's encoding already."""

        def encode(pieces, value):
            pieces.append(value)
            return len(value)

        with self.channel() as channel, mock.patch.object(pika.data, "encode_value", encode):
            for body, headers in messages:
                channel.basic_publish("", name, body, pika.BasicProperties(headers=headers))

    def status(self, name):
        with self.channel() as channel:
            return channel.queue_declare(name, passive=True).method

    def take(self, name):
        """The properties and the body of the next message."""
        with self.channel() as channel:
            return wait_for("a message", lambda: (got := channel.basic_get(name, auto_ack=True))[0] and got[1:])

    def restart(self):
        self.server.stop()
        wait_for("its end", lambda: not is_listening(self.tls_port))
        self.server.start()


class Mosquitto:
    name = "mqtt"

    def __init__(self, folder, add_cleanup):
        self.folder = folder
        self.port, self.tls_port = free_port(), free_port()
        self.settings = {"servers": f"127.0.0.1:{self.port}", "tls": "false", "user": "plant"}
        self.secrets = {"password": "sesame"}
        self.certificate, self.key = make_certificate(folder)
        salt = b"twelve bytes"
        fields = [base64.b64encode(part).decode() for part in (salt, hashlib.sha512(b"sesame" + salt).digest())]
        (folder / "passwords").write_text("plant:$6${}${}\n".format(*fields))
        (folder / "rules").write_text("user plant\ntopic readwrite #\ntopic deny closed\n")
        (folder / "mosquitto.conf").write_text(
            f"user {getpass.getuser()}\npassword_file passwords\nacl_file rules\npersistence true\nset_tcp_nodelay true\n"
            "log_type error\nlog_type notice\nlog_type subscribe\n"
            f"max_queued_messages 0\nlistener {self.port} 127.0.0.1\nlistener {self.tls_port} 127.0.0.1\n"
            f"certfile {self.certificate}\nkeyfile {self.key}\ncafile {self.certificate}\nrequire_certificate true\n"
        )
        environment = os.environ | {"LD_LIBRARY_PATH": ":".join(map(str, TOOLS.glob("usr/lib/*-linux-gnu")))}
        command = [program("mosquitto"), "-c", "mosquitto.conf"]
        self.server = Server(command, self.tls_port, folder / "log", cwd=folder, env=environment)
        add_cleanup(self.server.stop)
        self.server.start()

    def create(self, name):
        return {"topic": name}

    @contextmanager
    def client(self):
        """It puts the responses to its subscriptions, and its messages, into `received`."""
        client = paho.Client(protocol=paho.MQTTv5)
        client.received = queue.Queue()
        client.on_connect = client.on_subscribe = client.on_message = lambda *given: client.received.put(given[2])
        client.username_pw_set("plant", "sesame")
        client.connect("127.0.0.1", self.port)
        client.loop_start()
        try:
            client.received.get(timeout=TIMEOUT_SECONDS)
            yield client
        finally:
            client.disconnect()
            client.loop_stop()

    def send(self, name, bodies, **options):
        with self.client() as client:
            for body in bodies:
                client.publish(name, body, 1, **options).wait_for_publish(TIMEOUT_SECONDS)

    def wait_for_subscription(self, name, count=1):
        wait_for("the subscription", lambda: self.server.log.read_text().count(f" 1 {name}\n") >= count)

    def restart(self, forgets=False):
        self.server.stop(signal.SIGTERM)
        if forgets:
            (self.folder / "mosquitto.db").unlink()
        self.server.start()

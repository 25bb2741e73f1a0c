"""moto's S3 with one bucket: s3_server.py PORT SECRET

botocore checks each signature here, because moto's own check decodes the query first and so refuses lists by prefix.
Lists have short pages.
"""

import io
import re
import sys
import threading

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from moto.server import create_backend_app
from werkzeug import Request, Response, run_simple

PORT, SECRET = int(sys.argv[1]), sys.argv[2]
moto = create_backend_app("s3")
# moto fails a list or a read if a key is deleted or replaced meanwhile.
turn = threading.Lock()


def is_signed(request):
    fields = dict(re.findall(r"(\w+)=([^, ]+)", request.headers.get("Authorization", "")))
    headers = {name: request.headers[name] for name in fields["SignedHeaders"].split(";")}
    url = f"http://{request.host}{request.environ['RAW_URI']}"
    copy = AWSRequest(request.method, url, headers, request.get_data())
    copy.context["timestamp"] = request.headers["X-Amz-Date"]
    signer = S3SigV4Auth(Credentials("key", SECRET), "s3", "us-east-1")
    text = signer.string_to_sign(copy, signer.canonical_request(copy))
    return signer.signature(text, copy) == fields["Signature"]


def serve(environment, respond):
    request = Request(environment)
    if not is_signed(request):
        return Response("<Error><Code>SignatureDoesNotMatch</Code></Error>", 403)(environment, respond)
    environment["wsgi.input"] = io.BytesIO(request.get_data())
    if "list-type" in request.args:
        environment["QUERY_STRING"] += "&max-keys=10"
    with turn:
        return moto(environment, respond)


assert moto.test_client().put("/bucket").status_code == 200
run_simple("127.0.0.1", PORT, serve, threaded=True)

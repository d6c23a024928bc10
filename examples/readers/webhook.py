"""Receives the posts of a webhook sink, verifies their signatures, and prints each body."""

import argparse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from standardwebhooks import Webhook, WebhookVerificationError


def serve(port: int, secret: str) -> None:
    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            try:
                Webhook(secret).verify(body, dict(self.headers))
            except WebhookVerificationError:
                # After a 401 the sink tries again, so no alert is lost to a wrong secret.
                self.send_error(401)
                return
            # A post can arrive twice. A receiver that must not act twice remembers the
            # webhook-id header, which is the same in every attempt.
            print(body.decode(), flush=True)
            self.send_response_only(204)
            self.end_headers()

    server = ThreadingHTTPServer(("127.0.0.1", port), Receiver)
    print(f"listening on http://127.0.0.1:{port}", flush=True)
    server.serve_forever()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("secret_file", type=Path, help="file with the sink's secret")
    parser.add_argument("--port", type=int, default=8099)
    args = parser.parse_args()
    serve(args.port, args.secret_file.read_text().strip())

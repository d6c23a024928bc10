"""Runs aiosmtpd on a free port. Prints the port, and then each message as one line of JSON.

usage: server.py starttls|implicit|plain MECHANISM CERTIFICATE KEY
"""

import asyncio
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult

mode, mechanism, certificate, key = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(certificate, key)


class Handler:
    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        print(json.dumps({"to": envelope.rcpt_tos, "subject": message["Subject"], "headers": message.keys(),
                          "body": message.get_content(), "defects": len(message.defects)}), flush=True)
        return "250 accepted"


def authenticate(server, session, envelope, used, data):
    return AuthResult(success=(data.login, data.password) == (b"hub@example.com", b"correct horse"), handled=False)


def session():
    if mode == "plain":
        return SMTP(Handler(), hostname="test")
    # aiosmtpd does not notice implicit TLS, so it must be told to allow AUTH without STARTTLS.
    starttls = mode == "starttls"
    return SMTP(Handler(), hostname="test", tls_context=context if starttls else None, require_starttls=starttls,
                auth_require_tls=starttls, auth_required=True, authenticator=authenticate,
                auth_exclude_mechanism={"PLAIN", "LOGIN"} - {mechanism})


async def main():
    server = await asyncio.get_running_loop().create_server(
        session, "127.0.0.1", 0, ssl=context if mode == "implicit" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())

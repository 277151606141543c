"""A plugin of pytest: the certificates that kazoo's harness makes are of X.509 version 3.

It leaves those of servers and clients at version 1, which kq refuses: its runtime does not
check that who shows one has its key. The tests stay as they are, for ZooKeeper too.
"""

from OpenSSL import crypto

VERSION_3 = 2
sign = crypto.X509.sign


def sign_as_version_3(certificate, key, digest):
    if certificate.get_version() != VERSION_3:
        certificate.set_version(VERSION_3)
        certificate.add_extensions([crypto.X509Extension(b"basicConstraints", False, b"CA:FALSE")])
    sign(certificate, key, digest)


crypto.X509.sign = sign_as_version_3

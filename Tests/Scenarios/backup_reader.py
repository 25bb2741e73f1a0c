"""Decrypts a file of a backup in a folder, by docs/reference/backup-format.md alone.

Usage: backup_reader.py KEY BACKUP GROUP/FILE > OUTPUT
"""

import hashlib
import hmac
import sys
from pathlib import Path

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

KEY, BACKUP, NAME = bytes.fromhex(sys.argv[1]), Path(sys.argv[2]), sys.argv[3]


def derive(purpose, data=b""):
    return hmac.digest(KEY, f"thalweg backup {purpose}:".encode() + data, "sha256")


def decrypt(path, context):
    data = (BACKUP / path).read_bytes()
    assert data[:16] == b"THALWEG\x01" + derive("id")[:8]
    return AESGCM(derive("file", data[16:48])).decrypt(bytes(12), data[48:], data[:48] + context.encode())


backup_id = 0
for place, byte in enumerate(decrypt("manifest", "manifest")[1:]):
    backup_id |= (byte & 127) << 7 * place
    if byte < 128:
        break
hashes = decrypt(f"{NAME}.pieces", f"{backup_id:x}/{NAME}.pieces")
for number in range(len(hashes) // 32):
    expected = hashes[32 * number : 32 * number + 32]
    name = derive("name", f"{NAME}/{number}/{expected.hex()}".encode()).hex()
    piece = decrypt(f"pieces/{name[:2]}/{name}", f"pieces/{name[:2]}/{name}")
    assert hashlib.sha256(piece).digest() == expected
    sys.stdout.buffer.write(piece)

# shellcheck shell=bash
# Sequoia, as the independent counterpart of GnuPG.
packages+=(gpg gpg-agent sqop)

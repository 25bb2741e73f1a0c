# shellcheck shell=bash
# OpenLDAP's server, and an outbound proxy.
packages+=(libltdl7)
server_packages+=(slapd libwrap0 libnsl2 tinyproxy-bin)
# HAProxy, and the libraries that it needs.
server_packages+=(haproxy liblua5.3-0 libopentracing-c-wrapper0 libopentracing1)
# Samba's domain controller, which only `scripts/test --long` needs.
[[ -z ${THALWEG_LONG:-} ]] || server_packages+=(
    samba samba-libs samba-common samba-common-bin samba-ad-provision samba-dsdb-modules samba-vfs-modules tdb-tools
    python3-samba python3-ldb python3-tdb python3-talloc python3-dnspython
    liblmdb0 libtalloc2 libtdb1 libtevent0 libldb2 libwbclient0 libpopt0 libjansson4 libcups2 liburing2
    libavahi-client3 libavahi-common3 libpython3.11
)

# shellcheck shell=bash
# The servers that the file job is tested against, and the clients of the FTPS server.
packages+=(openssh-client lftp rclone)
server_packages+=(openssh-server libwrap0 libnsl2 libnss-wrapper vsftpd)
# Samba's file server and client. The package's libsmbclient brings their libraries.
server_packages+=(samba samba-common-bin samba-vfs-modules smbclient libcups2)
# MIT Kerberos, which only `scripts/test --long` needs.
[[ -z ${THALWEG_LONG:-} ]] || server_packages+=(
    krb5-kdc krb5-admin-server libgssrpc4 libkadm5srv-mit12 libkadm5clnt-mit12 libkdb5-10 libverto1 libverto-libev1 libev4
)
python_packages+=(pyftpdlib==2.2.0 pyOpenSSL==25.3.0 WsgiDAV==4.4.0 cheroot==11.0.0)

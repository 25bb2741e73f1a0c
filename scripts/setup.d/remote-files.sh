# shellcheck shell=bash
# The servers that the file job is tested against, and the clients of the FTPS server.
packages+=(openssh-client lftp rclone)
server_packages+=(openssh-server libwrap0 libnsl2 libnss-wrapper vsftpd)
python_packages+=(pyftpdlib==2.2.0 pyOpenSSL==25.3.0 WsgiDAV==4.4.0 cheroot==11.0.0)

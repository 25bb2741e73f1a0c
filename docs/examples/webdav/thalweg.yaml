name: webdav

name: ftps

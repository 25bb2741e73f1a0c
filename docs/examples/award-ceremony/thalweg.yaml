name: award-ceremony

name: objects

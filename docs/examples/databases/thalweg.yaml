name: databases

name: decisions

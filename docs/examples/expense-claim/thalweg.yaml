name: expense-claim

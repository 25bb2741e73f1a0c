name: bank-statement

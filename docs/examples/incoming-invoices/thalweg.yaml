name: incoming-invoices

name: refund

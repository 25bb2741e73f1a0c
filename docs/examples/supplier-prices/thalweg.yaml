name: supplier-prices

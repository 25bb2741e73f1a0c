name: types

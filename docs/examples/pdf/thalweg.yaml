name: pdf

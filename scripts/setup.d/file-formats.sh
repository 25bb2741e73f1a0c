# shellcheck shell=bash
# The independent reader and writer of workbooks.
python_packages+=(openpyxl==3.1.5)

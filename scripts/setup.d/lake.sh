# shellcheck shell=bash
# The readers of the lake.
python_packages+=(deltalake==1.6.6 duckdb==2.0.0 pyarrow==26.0.1 pandas==3.1.1)

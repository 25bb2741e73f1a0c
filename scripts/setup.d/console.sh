# shellcheck shell=bash
# Playwright drives Chromium, and axe-core checks accessibility.
python_packages+=(playwright==1.66.1 axe-playwright-python==0.1.8)

# shellcheck shell=bash
# The official rules, as XSLT and XSD files, and the program that runs them.
python_packages+=(factur-x==7.10)
packages+=(libsaxonhe-java default-jre-headless)

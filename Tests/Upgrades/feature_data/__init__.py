"""The data of the features of 0.2.0 and later. stages.py says when each module records and finishes its part."""

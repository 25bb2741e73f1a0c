/// A feature sees the defaults of `NodeFeature` only if it imports their module.
@_exported public import Node

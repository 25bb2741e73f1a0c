/// A compensation event definition.
package struct CompensationDefinition: Hashable, Sendable {
    /// On a boundary event: the compensation handler of the activity that it is attached to.
    package var handlerID: String?
    /// On a throw event: the activity to compensate; nil for its whole scope.
    package var activityID: String?

    package init(handlerID: String? = nil, activityID: String? = nil) {
        self.handlerID = handlerID
        self.activityID = activityID
    }
}

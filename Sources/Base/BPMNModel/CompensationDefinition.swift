/// What undoes completed activities.
package struct CompensationDefinition: Hashable, Sendable {
    /// On a boundary event: the activity that undoes the one it is attached to.
    package var handlerID: String?
    /// On an event that throws: the activity to undo; nil for all of its scope.
    package var activityID: String?

    package init(handlerID: String? = nil, activityID: String? = nil) {
        self.handlerID = handlerID
        self.activityID = activityID
    }
}

/// Goes on where the link is caught: the model has a flow from one end to the other.
struct LinkEvent: EventBehavior {}

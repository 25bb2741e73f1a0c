/// Continues at the link's catch event, through a flow that the parser adds to the model.
struct LinkEvent: EventBehavior {}

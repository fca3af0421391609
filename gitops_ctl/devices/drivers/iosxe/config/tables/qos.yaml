queue_softmax_multiplier: qos/queue-softmax-multiplier/value

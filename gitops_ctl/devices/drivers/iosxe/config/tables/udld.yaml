$at: udld
aggressive: aggressive
enable: enable
message_time: message/time
recovery_interval: recovery/interval

$at: banner
exec: {$to: exec/banner, $multiline: true, $convert: banner}
login: {$to: login/banner, $multiline: true, $convert: banner}
motd: {$to: motd/banner, $multiline: true, $convert: banner}
prompt_timeout: {$to: prompt-timeout/banner, $multiline: true, $convert: banner}

$unsupported: true

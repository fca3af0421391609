$at: clock
calendar_valid: calendar-valid
timezone: timezone/zone
timezone_offset_hours: timezone/hours
timezone_offset_minutes: timezone/minutes
summer_time:
  $at: summer-time
  zone: zone
  date:
    enable: date
    start_day: start-day
    start_month: start-month
    start_year: start-year
    start_time: {$to: start-time, $convert: clock_time}
    end_day: date-end-day
    end_month: date-end-month
    end_year: date-end-year
    end_time: {$to: date-end-time, $convert: clock_time}
    offset: offset
  recurring:
    enable: recurring
    start_week: recurring-start
    start_weekday: recurring-start-day
    start_month: recurring-start-month
    start_time: {$to: recurring-start-time, $convert: clock_time}
    end_week: recurring-end
    end_weekday: recurring-end-day
    end_month: recurring-end-month
    end_time: {$to: recurring-end-time, $convert: clock_time}
    offset: recurring-offset

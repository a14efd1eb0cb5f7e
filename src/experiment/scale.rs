//! The horizontal axis of a plot.

use crate::experiment::{CaseResult, Results};

/// The axis is logarithmic if the largest value is at least this many times the smallest.
const LOGARITHMIC_RATIO_MIN: f64 = 20.0;

/// Maximum number of tick intervals on a linear axis.
const TICK_INTERVALS_MAX: u8 = 8;

/// A linear or logarithmic axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct AxisScale {
    min: f64,
    max: f64,
    is_logarithmic: bool,
}

impl AxisScale {
    /// Returns an axis that covers the values of all trials.
    pub(crate) fn from_results(results: &Results) -> Self {
        let mut min = f64::INFINITY;
        let mut max = f64::NEG_INFINITY;
        for sample in results.cases.iter().flat_map(CaseResult::samples) {
            min = min.min(sample.value);
            max = max.max(sample.value);
        }

        let is_logarithmic = min > 0.0 && max / min >= LOGARITHMIC_RATIO_MIN;
        if !is_logarithmic {
            // A linear axis starts at zero, unless all values are far from zero.
            let is_near_zero = min < (max - min) * 2.0;
            min = if is_near_zero { 0.0 } else { min };
            // The axis needs a length even if all values are equal.
            max = if max > min { max } else { min + 1.0 };
        }
        Self {
            min,
            max,
            is_logarithmic,
        }
    }

    /// Returns the position of a value on the axis, from 0 at the left end to 1 at the right end.
    pub(crate) fn relative_position(&self, value: f64) -> f64 {
        if self.is_logarithmic {
            (value / self.min).ln() / (self.max / self.min).ln()
        } else {
            (value - self.min) / (self.max - self.min)
        }
    }

    /// Returns the values that get a label: multiples of 1, 2 or 5 times a power of ten.
    pub(crate) fn ticks(&self) -> Vec<f64> {
        // 0.001, 0.002, 0.005, 0.01 and so on.
        let mut round_numbers =
            (-3..=9).flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10_f64.powi(power)));
        if self.is_logarithmic {
            return round_numbers
                .filter(|tick| (self.min..=self.max).contains(tick))
                .collect();
        }

        // On a linear axis, use the smallest round step that does not give too many ticks.
        let step = round_numbers
            .find(|step| (self.max - self.min) / step <= f64::from(TICK_INTERVALS_MAX))
            .unwrap_or(self.max);
        let first_tick = (self.min / step).ceil() * step;
        let ticks = (0..=TICK_INTERVALS_MAX).map(|index| first_tick + f64::from(index) * step);
        ticks.filter(|tick| *tick <= self.max).collect()
    }
}

/// Formats a value with up to two decimals and without trailing zeros: `287`, `12.5`, `0.25`.
pub(crate) fn format_short_number(value: f64) -> String {
    let decimals = match value.abs() {
        100.0.. => 0,
        10.0.. => 1,
        _ => 2,
    };

    let text = format!("{value:.decimals$}");
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round_numbers_on_the_axis() {
        let linear = AxisScale {
            min: 0.0,
            max: 100.0,
            is_logarithmic: false,
        };
        assert_eq!(linear.ticks(), [0.0, 20.0, 40.0, 60.0, 80.0, 100.0]);
        assert!((linear.relative_position(25.0) - 0.25).abs() < 1e-9);
        let logarithmic = AxisScale {
            min: 90.0,
            max: 2_000.0,
            is_logarithmic: true,
        };
        assert_eq!(logarithmic.ticks(), [100.0, 200.0, 500.0, 1_000.0, 2_000.0]);
        assert!((logarithmic.relative_position(2_000.0) - 1.0).abs() < 1e-9);
    }

    #[test]
    fn formats_numbers_with_few_decimals() {
        let texts = [0.0, 0.126, 3.0, 12.34, 287.4, 20_000.0].map(format_short_number);
        assert_eq!(texts, ["0", "0.13", "3", "12.3", "287", "20000"]);
    }
}

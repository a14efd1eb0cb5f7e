//! The horizontal axis of a plot.

use crate::experiment::{CaseResult, Results};

/// Ratio of the largest to the smallest value from which the axis is logarithmic.
const LOGARITHMIC_FROM: f64 = 20.0;

/// A linear or logarithmic axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct AxisScale {
    min: f64,
    max: f64,
    is_logarithmic: bool,
}

impl AxisScale {
    /// Returns an axis that contains all results.
    pub(crate) fn of(results: &Results) -> Self {
        let samples = results.cases.iter().flat_map(CaseResult::samples);
        let values = samples.map(|sample| sample.value);
        let (min, max) = values.fold((f64::INFINITY, f64::NEG_INFINITY), |(min, max), value| {
            (min.min(value), max.max(value))
        });
        let is_logarithmic = min > 0.0 && max / min >= LOGARITHMIC_FROM;
        if is_logarithmic {
            return Self {
                min,
                max,
                is_logarithmic,
            };
        }
        // Zero belongs to a linear axis, unless all values are far from it.
        let min = if min < (max - min) * 2.0 { 0.0 } else { min };
        let max = if max > min { max } else { min + 1.0 };
        Self {
            min,
            max,
            is_logarithmic,
        }
    }

    /// Returns the position of a value between 0 and 1.
    pub(crate) fn place(&self, value: f64) -> f64 {
        if self.is_logarithmic {
            (value / self.min).ln() / (self.max / self.min).ln()
        } else {
            (value - self.min) / (self.max - self.min)
        }
    }

    /// Returns the labelled values: multiples of 1, 2 or 5 times a power of ten.
    pub(crate) fn ticks(&self) -> Vec<f64> {
        let round = (-3..=9).flat_map(|power| [1.0, 2.0, 5.0].map(|step| step * 10_f64.powi(power)));
        if self.is_logarithmic {
            return round
                .filter(|tick| (self.min..=self.max).contains(tick))
                .collect();
        }
        let mut steps = round;
        let step = steps
            .find(|step| (self.max - self.min) / step <= 8.0)
            .unwrap_or(self.max);
        let first = (self.min / step).ceil() * step;
        let ticks = (0..=8).map(|place| first + f64::from(place) * step);
        ticks.filter(|tick| *tick <= self.max).collect()
    }
}

/// Formats a value with as many decimals as it needs: `287`, `12.5`, `0.25`.
pub(crate) fn short(value: f64) -> String {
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
        assert!((linear.place(25.0) - 0.25).abs() < 1e-9);
        let logarithmic = AxisScale {
            min: 90.0,
            max: 2_000.0,
            is_logarithmic: true,
        };
        assert_eq!(logarithmic.ticks(), [100.0, 200.0, 500.0, 1_000.0, 2_000.0]);
        assert!((logarithmic.place(2_000.0) - 1.0).abs() < 1e-9);
    }

    #[test]
    fn numbers_are_short() {
        let texts = [0.0, 0.126, 3.0, 12.34, 287.4, 20_000.0].map(short);
        assert_eq!(texts, ["0", "0.13", "3", "12.3", "287", "20000"]);
    }
}

//! Counts the connections of a port for Prometheus.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// How many connections to a port are open, and how many had to give way to others.
#[derive(Clone, Debug, Default)]
pub(crate) struct Connections {
    open: Gauge,
    gave_way: Counter,
}

/// One open connection, counted until it is dropped.
#[derive(Debug)]
pub(crate) struct Connected(Gauge);

impl Connections {
    /// Counts one more.
    pub(crate) fn connect(&self) -> Connected {
        self.open.inc();
        Connected(self.open.clone())
    }

    /// Counts one that is closed to make room for a new one.
    pub(crate) fn give_way(&self) {
        self.gave_way.inc();
    }

    /// How many were closed to make room for new ones.
    #[cfg(test)]
    pub(crate) fn gave_way(&self) -> u64 {
        self.gave_way.get()
    }

    /// Adds both series to a registry, named after the port.
    pub(crate) fn register(&self, registry: &mut Registry, port: &str) {
        let about = format!("Open connections to the {port} port");
        registry.register(format!("{port}_connections"), about, self.open.clone());
        let about = format!("Connections to the {port} port that were closed to admit new ones");
        registry.register(format!("{port}_connections_gave_way"), about, self.gave_way.clone());
    }
}

impl Drop for Connected {
    fn drop(&mut self) {
        self.0.dec();
    }
}

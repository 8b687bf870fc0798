//! The application's function that gives new jobs their trace context.

use std::fmt;
use std::sync::Arc;

use log::Level;

use crate::handler::current::running_trace;
use crate::job::submit::checked_trace;
use crate::panic_boundary::{Contained, guarded, log_safely};

type CurrentTrace = Box<dyn Fn() -> Option<String> + Send + Sync>;

/// The function of `trace_with`, if the queue has one. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct TraceHook(Option<Arc<Contained<CurrentTrace>>>);

impl TraceHook {
    pub(crate) fn new(current: impl Fn() -> Option<String> + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(Contained::new(Box::new(current)))))
    }

    pub(super) fn has_function(&self) -> bool {
        self.0.is_some()
    }

    /// The caller's trace context. In a handler that has none, it is that of the running job.
    pub(crate) fn current(&self) -> Option<String> {
        self.ask().or_else(running_trace)
    }

    /// A panic or an invalid value loses the trace, and never the job.
    fn ask(&self) -> Option<String> {
        let current = self.0.as_ref()?.0.as_ref()?;
        let trace = guarded(current).inspect_err(warn).ok()?.filter(|trace| !trace.is_empty())?;
        checked_trace("job", trace).inspect_err(warn).ok()
    }
}

fn warn(problem: &impl fmt::Display) {
    log_safely(Level::Warn, format_args!("a job gets no trace from the function of `trace_with`: {problem}"));
}

impl fmt::Debug for TraceHook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TraceHook").field(&self.0.is_some()).finish()
    }
}

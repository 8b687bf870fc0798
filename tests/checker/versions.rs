//! What the second version of the handler does before each line: a marked step, and perhaps a read with another type.

use venturi::{Context, FirstOf, TaskError};

use super::fronts::Front;
use super::handler::{Recorder, SERIES, signal_name};
use super::history::{Marker, now};
use super::lock;
use super::oracle::Check;
use super::task::Carry;
use super::workload::{NEVER, Op, Race, SeriesCall, ms};

pub(super) async fn before_line<F: Front>(
    line: usize,
    context: &Context<Carry>,
    recorder: &Recorder<'_>,
) -> Result<(), TaskError> {
    let name = recorder.name(line);
    let key = (recorder.id.0, recorder.claim.life, name.clone());
    let first = Marker { first_asked: now(), answers: Vec::new() };
    lock(&recorder.state.history).markers.entry(key.clone()).or_insert(first);
    let is_changed = F::changed(context, &name).await?;
    // A run without its job may have read what a later one has stored.
    if context.token().reason().is_none() {
        lock(&recorder.state.history).markers.entry(key).and_modify(|it| it.answers.push((recorder.id.1, is_changed)));
    }
    if is_changed {
        let added = format!("before {name}");
        let work = || {
            if recorder.claim.stored_steps.contains(&added) {
                recorder.report(Check::StepOnce, format!("run {} did {added} again", recorder.id.1));
            }
        };
        F::step(context, &added, ms(0), work).await?;
    }
    if recorder.payload.changes_types && was_read(line, recorder) {
        return Err(read_as_bool::<F>(line, context, recorder).await);
    }
    Ok(())
}

/// True for a signal, or the last step of the program, that an earlier run has got. So other steps let the run come to the signals.
fn was_read(line: usize, recorder: &Recorder<'_>) -> bool {
    let program = &recorder.payload.program;
    let has_value = !program[line].signals().is_empty() || line + 2 == program.len();
    let history = lock(&recorder.state.history);
    let mut earlier = history.runs_of(recorder.id.0).filter(|run| run.claim.life == recorder.claim.life);
    has_value
        && earlier.any(|run| run.number < recorder.id.1 && run.lines.get(line).is_some_and(|it| it.passed.is_some()))
}

/// No stored value is a `bool`. The run has to fail, and must neither wait, nor time out, nor do the work again.
async fn read_as_bool<F: Front>(line: usize, context: &Context<Carry>, recorder: &Recorder<'_>) -> TaskError {
    recorder.run(|run| run.asks_for_other_type = true);
    let name = recorder.name(line);
    let read = match &recorder.payload.program[line] {
        Op::Signal(time) => F::signal::<bool>(context, &signal_name(line, 0), ms(*time)).await,
        Op::FirstOf(Race { series: Some(SeriesCall::NextSignal), .. }) => {
            F::next_signal(context, &name, ms(NEVER)).await
        }
        Op::FirstOf(_) => {
            F::first_of(context, &name, FirstOf::new().signal(SERIES, Some).timeout(ms(NEVER), None)).await
        }
        _ => F::step(context, &name, ms(0), || true).await.map(Some),
    };
    match read {
        Err(error) if !error.is_wait() && !error.is_permanent() => error,
        other => {
            let what = format!("run {} has read {name} as another type, and got {other:?}", recorder.id.1);
            recorder.report(Check::SameValue, what.clone());
            what.into()
        }
    }
}

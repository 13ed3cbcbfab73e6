using WebEtcd.Logic.Work;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Values;

/// <summary>
/// The one entrance for all code that looks into a stored value. Clients can store any bytes, and this process also holds the store.
/// So the work gets a <see cref="ValueBudget"/>, and a fallback replaces its result if it exceeds that budget or throws. Thread-safe.
/// </summary>
internal static class Interpretation
{
    private static readonly AsyncLocal<ValueHost?> HostOfFlow = new();

    /// <summary>Until a server connects its own, a failure still leaves a trace. Its message may quote a value.</summary>
    private static ValueHost s_host = new(
        new Ledger(MemoryBudget.OfProcess(), TimeProvider.System),
        static error => Console.Error.WriteLine($"Cannot interpret a value: {error.GetType()}"));

    /// <summary>The bytes that the work on one value may hold now.</summary>
    public static long BudgetBytes => Threads.ValueBytes;

    public static ValueHost Host => HostOfFlow.Value ?? s_host;

    private static WorkThreads Threads => WorkThreads.Current ?? Host.Ledger.Threads;

    /// <summary>Sets the host of the process.</summary>
    public static void Connect(ValueHost host) => s_host = host;

    /// <summary>Sets the host of the calling code and its tasks, until the result is disposed.</summary>
    public static IDisposable Use(Func<ValueHost, ValueHost> change)
    {
        EarlierHost earlier = new(HostOfFlow.Value);
        HostOfFlow.Value = change(Host);
        return earlier;
    }

    /// <inheritdoc cref="Run{TState, T}"/>
    public static T Run<T>(Func<T> work, Func<PlainReason, T> fallback) =>
        Run((work, fallback), static calls => calls.work(), static (calls, reason) => calls.fallback(reason));

    /// <summary>Runs the work within a budget. A nested call shares the budget of the outer one, and leaves the fallback to it.</summary>
    /// <remarks>Large work blocks for the value thread, unless <see cref="Ledger.InterpretAsync"/> awaits it.</remarks>
    /// <param name="work">It may be interrupted and repeated on another thread, so it must have no side effects.</param>
    /// <param name="fallback">Runs outside the budget, so its cost must be linear, or it must call this method again.</param>
    public static T Run<TState, T>(TState state, Func<TState, T> work, Func<TState, PlainReason, T> fallback)
    {
        if (ValueBudget.IsOpen)
        {
            return work(state);
        }

        PlainReason reason;
        try
        {
            using var budget = ValueBudget.Open(BudgetBytes);
            return work(state);
        }
        catch (ThreadNeededException) when (!WorkThreads.IsAwaited)
        {
            return BlockForValueThread(state, work, fallback);
        }
        catch (OverBudgetException over)
        {
            reason = over.Reason;
        }
        catch (Exception error) when (!WorkThreads.Interrupts(error))
        {
            Host.OnFailure(error);
            reason = PlainReason.Failed;
        }

        return fallback(state, reason);
    }

    // The pool replaces a thread that waits for a task, but not one that waits for a lock.
    private static T BlockForValueThread<TState, T>(TState state, Func<TState, T> work, Func<TState, PlainReason, T> fallback) =>
        Threads.RunOnValueThreadAsync(() => Run(state, work, fallback), WorkThreads.Cancellation).GetAwaiter().GetResult();

    private sealed class EarlierHost(ValueHost? host) : IDisposable
    {
        public void Dispose() => HostOfFlow.Value = host;
    }
}

/// <param name="Ledger">Serves the direct calls for short texts, which pages make while they render.</param>
/// <param name="OnFailure">Gets each unexpected exception. Its message may quote a value.</param>
internal sealed record ValueHost(Ledger Ledger, Action<Exception> OnFailure);

/// <summary>Why a value is shown plainly.</summary>
/// <param name="Text">The beginning of a sentence.</param>
internal sealed record PlainReason(string Text)
{
    public static readonly PlainReason TooLarge = new("Too large to lay out within this member's memory");
    public static readonly PlainReason TooDeep = new("Nested too deeply to lay out");
    public static readonly PlainReason TooMuchWork = new("Too much work to lay out");
    public static readonly PlainReason Damaged = new("Incomplete Kubernetes object");
    public static readonly PlainReason Failed = new("Could not be laid out because of an internal error");

    public string ShownAs(bool isText) => $"{Text}, shown {(isText ? "as text" : "in hex")}.";
}

using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Values;

/// <summary>
/// The one entrance for all code that looks into a stored value. Clients can store any bytes, and this process also holds the store.
/// So the work gets a <see cref="ValueBudget"/>, and a fallback replaces its result if it exceeds that budget or throws. Thread-safe.
/// </summary>
internal static class Interpretation
{
    private static readonly SemaphoreSlim OneReader = new(1);
    private static readonly AsyncLocal<TestSettings?> Settings = new();

    /// <summary>The memory that decides the budgets. The server replaces it with that of its node.</summary>
    public static MemoryBudget Memory { get; set; } = MemoryBudget.OfProcess();

    /// <summary>Gets each unexpected exception. Its message may quote a value.</summary>
    public static Action<Exception>? OnFailure { get; set; }

    /// <summary>The bytes that the work on one value may hold now.</summary>
    public static long BudgetBytes => Settings.Value?.Bytes ?? Memory.Largest(Ceilings.Value);

    /// <inheritdoc cref="Run{TState, T}"/>
    public static T Run<T>(Func<T> work, Func<PlainReason, T> fallback) =>
        Run((work, fallback), static calls => calls.work(), static (calls, reason) => calls.fallback(reason));

    /// <summary>Runs the work within a budget. A nested call shares the budget of the outer one, and leaves the fallback to it.</summary>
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
        catch (TurnNeededException) when (!LargeTreeTurn.IsAwaited)
        {
            return BlockForTurn(state, work, fallback);
        }
        catch (OverBudgetException over)
        {
            reason = over.Reason;
        }
        catch (Exception error) when (!LargeTreeTurn.Interrupts(error) && Settings.Value is not { Rethrows: true })
        {
            OnFailure?.Invoke(error);
            reason = PlainReason.Failed;
        }

        return fallback(state, reason);
    }

    /// <summary>Runs code that interprets values, and awaits the turn for large trees instead of blocking for it.</summary>
    /// <param name="work">As in <see cref="Run{T}"/>, it must have no side effects.</param>
    public static ValueTask<T> RunAsync<T>(Func<T> work, CancellationToken cancellation) =>
        LargeTreeTurn.TryWithout(work, cancellation, out T result) ? new(result) : new(LargeTreeTurn.RunAsync(work, cancellation));

    /// <summary>Like <see cref="RunAsync"/>, for several values. Callers wait without them, and read them again one after the other.</summary>
    public static async Task<T> ReadAndRunAsync<TValues, T>(Func<Task<TValues>> read, Func<TValues, T> work, CancellationToken cancellation)
    {
        if (await TryAsync() is (true, var result))
        {
            return result;
        }

        await OneReader.WaitAsync(cancellation);
        try
        {
            TValues values = await read();
            return await LargeTreeTurn.RunAsync(() => work(values), cancellation);
        }
        finally
        {
            OneReader.Release();
        }

        async Task<(bool IsDone, T Result)> TryAsync()
        {
            TValues first = await read();
            return (LargeTreeTurn.TryWithout(() => work(first), cancellation, out T done), done);
        }
    }

    /// <summary>
    /// For tests: until the result is disposed, unexpected exceptions reach the caller. The budget still applies. Large work stays on the
    /// caller's thread, so that a test can count its allocations.
    /// </summary>
    public static IDisposable WithoutFallback() => Use(settings => settings with { Rethrows = true });

    /// <summary>For tests: until the result is disposed, the budget is that of a node with this limit and an empty store.</summary>
    public static IDisposable WithMemoryLimit(long limitBytes) =>
        Use(settings => settings with { Bytes = new MemoryBudget(Ceilings.HeapOf(limitBytes)).Largest(Ceilings.Value) });

    // A page that renders cannot await. The pool replaces a thread that waits for a task, but not one that waits for a lock.
    private static T BlockForTurn<TState, T>(TState state, Func<TState, T> work, Func<TState, PlainReason, T> fallback) =>
        Settings.Value is { Rethrows: true }
            ? LargeTreeTurn.RunHere(() => Run(state, work, fallback))
            : LargeTreeTurn.RunAsync(() => Run(state, work, fallback), CancellationToken.None).GetAwaiter().GetResult();

    private static Restorer Use(Func<TestSettings, TestSettings> change)
    {
        Restorer restorer = new(Settings.Value);
        Settings.Value = change(Settings.Value ?? new TestSettings(null, Rethrows: false));
        return restorer;
    }

    private sealed record TestSettings(long? Bytes, bool Rethrows);

    private sealed class Restorer(TestSettings? earlier) : IDisposable
    {
        public void Dispose() => Settings.Value = earlier;
    }
}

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

using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Values;

/// <summary>
/// Limits how many calls interpret values at once. A call needs a seat before it holds a large value or takes the turn of
/// <see cref="ValueThreads"/>. One seat covers all that the call does meanwhile, so no call waits for a seat while it has one.
/// The methods throw an <see cref="EtcdException"/> if the call has waited too long. Thread-safe.
/// </summary>
internal static class ValueAdmission
{
    /// <summary>A call may hold values of this size without a seat.</summary>
    public const int SmallBytes = 64 * 1024;

    /// <summary>Two of the largest usual values, with their texts or the results of a search.</summary>
    private const long BytesPerSeat = 12 << 20;

    /// <summary>The automaton of a regular expression grows while it reads.</summary>
    private const long BytesPerPattern = 48 << 20;

    /// <summary>With fewer, one caller could take them all.</summary>
    private const int LeastSeats = 2;

    private static readonly FairGate Values = new("requests for large values", static () => SeatsOf(BytesPerSeat), TimeProvider.System);

    // Searches can take minutes, so they have seats of their own.
    private static readonly FairGate Searches = new("searches", static () => SeatsOf(BytesPerSeat), TimeProvider.System);
    private static readonly FairGate Patterns = new("searches for expressions", static () => SeatsOf(BytesPerPattern), TimeProvider.System);

    // Tasks that a call has started can outlive it, so both count only while they are held.
    private static readonly AsyncLocal<Seat?> Admitted = new();
    private static readonly AsyncLocal<Seat?> Trial = new();

    private static bool IsAdmitted => Admitted.Value is { IsHeld: true };

    private static bool IsOnTrial => !IsAdmitted && Trial.Value is { IsHeld: true };

    public static FairGate GateOfSearch(bool isPattern) => isPattern ? Patterns : Searches;

    /// <summary>For an iterator, whose context does not last. Returns null if the call has a seat already.</summary>
    public static async ValueTask<Seat?> EnterAsync(FairGate gate, CallContext call) => IsAdmitted ? null : await gate.EnterAsync(call);

    /// <summary>Runs the body with a seat.</summary>
    public static async Task<T> HoldAsync<T>(FairGate gate, Func<Task<T>> body, CallContext call)
    {
        using Seat? seat = await EnterAsync(gate, call);
        Admitted.Value = seat ?? Admitted.Value;
        return await body();
    }

    /// <summary>
    /// Runs code that reads values and interprets them. It is tried without a seat. If it meets a large value, it is abandoned with all
    /// that it has read, and repeated with a seat. So it must have no side effects.
    /// </summary>
    public static async Task<T> ReadAsync<T>(Func<Task<T>> body, CallContext call)
    {
        if (IsAdmitted || IsOnTrial)
        {
            return await body();
        }

        return await TryAsync(body) is (true, var result) ? result : await HoldAsync(Values, body, call);
    }

    /// <summary>Call it within <see cref="ReadAsync"/> before a value is read, or at once afterwards if its size is not known.</summary>
    public static void Expect(long bytes)
    {
        if (bytes > SmallBytes && IsOnTrial)
        {
            throw new TurnNeededException();
        }
    }

    /// <summary>Runs code that calls <see cref="Interpretation"/>, and awaits its thread instead of blocking for it.</summary>
    /// <param name="work">It may be interrupted and repeated on another thread, so it must have no side effects.</param>
    public static async ValueTask<T> RunAsync<T>(Func<T> work, CallContext call)
    {
        if (await ValueThreads.TryOnPoolAsync(work, call.Cancellation) is (true, var result))
        {
            return result;
        }

        return IsOnTrial ? throw new TurnNeededException() : await HoldAsync(Values, () => ValueThreads.RunInTurnAsync(work, call.Cancellation), call);
    }

    /// <summary>A method of its own, so that nothing keeps the exception, and with it the values, during the wait.</summary>
    private static async Task<(bool IsDone, T Result)> TryAsync<T>(Func<Task<T>> body)
    {
        using Seat trial = new(static () => { });
        Trial.Value = trial;
        try
        {
            return (true, await body());
        }
        catch (TurnNeededException)
        {
            return (false, default!);
        }
    }

    private static int SeatsOf(long bytesEach) =>
        (int)Math.Clamp(Interpretation.Memory.Of(Ceilings.Value) / bytesEach, LeastSeats, Math.Max(2 * LeastSeats, Environment.ProcessorCount));
}

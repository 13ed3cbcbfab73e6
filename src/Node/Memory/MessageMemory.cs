using WebEtcd.Logic.Messages;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The memory for messages of pages and of hub clients, taken from the pool. It counts apart from decoded requests, because a slow client
/// holds it, and must not keep transactions out. One caller gets at most half of it for unfinished messages. Thread-safe.
/// </summary>
internal sealed class MessageMemory(MemoryBudget budget, MemoryGate gate, TimeProvider time)
{
    /// <summary>The bytes of a message with few items, and its strings.</summary>
    public const int Copies = 3;

    /// <summary>The densest argument is a list of empty component records, which takes 75 times its length.</summary>
    public const int DensestCopies = 80;

    /// <summary>Pieces leave this much for the messages that carry them, whose refusal would close the connection.</summary>
    public const int MarginBytes = 1 << 20;

    private const int DensestBytes = IMessageMemory.MaxPageMessageBytes * DensestCopies;

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly Dictionary<HubCaller, (long All, long Complete)> _bytesOfCallers = [];
    private long _usedBytes;

    private enum Stage
    {
        Unfinished,
        InPieces,
        Complete,
    }

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    public Account Of(HubCaller caller) => new(this, caller);

    private bool TryResize(Hold hold, long bytes, Stage stage)
    {
        lock (_lock)
        {
            (long allBytes, long completeBytes) = _bytesOfCallers.GetValueOrDefault(hold.Caller);
            long otherBytes = allBytes - hold.Bytes;
            long otherCompleteBytes = completeBytes - (hold.IsComplete ? hold.Bytes : 0);

            // A page that polls receives its next message while its text is decoded, and a refusal would close its connection.
            long competingBytes = stage == Stage.Unfinished ? otherBytes - otherCompleteBytes : otherBytes;
            if (bytes > hold.Bytes && (hold.IsDisposed || !Fits(hold, bytes, competingBytes, stage)))
            {
                return false;
            }

            budget.Clients.Take(bytes);
            budget.Clients.Release(hold.Bytes);
            Volatile.Write(ref _usedBytes, _usedBytes + bytes - hold.Bytes);
            hold.Bytes = bytes;
            hold.IsComplete = stage == Stage.Complete;
            _bytesOfCallers[hold.Caller] = (otherBytes + bytes, otherCompleteBytes + (hold.IsComplete ? bytes : 0));
            if (otherBytes + bytes == 0)
            {
                _bytesOfCallers.Remove(hold.Caller);
            }

            return true;
        }
    }

    /// <param name="otherBytes">What the caller holds for other messages.</param>
    private bool Fits(Hold hold, long bytes, long otherBytes, Stage stage)
    {
        long limitBytes = budget.Largest(Ceilings.RequestObjects);
        long marginBytes = stage == Stage.InPieces ? MarginBytes : 0;

        // A complete message does not wait for its client. So a single one may exceed the half, as the largest draft does on a full store.
        bool isWithinPart = otherBytes + bytes + marginBytes <= limitBytes / 2 || (stage == Stage.Complete && otherBytes <= MarginBytes);
        return isWithinPart && _usedBytes - hold.Bytes + bytes + marginBytes <= limitBytes;
    }

    private bool TryHold(Hold hold, long bytes, Stage stage)
    {
        bool fits = TryResize(hold, bytes, stage);
        if (!fits)
        {
            budget.Requests.CountRefused();
        }

        return fits;
    }

    private async ValueTask<bool> TryHoldTextAsync(Hold hold, long bytes, CancellationToken cancellation)
    {
        try
        {
            // The page keeps the text, which only the gate measures. Blazor copies it twice as often as a page copies a value that it reads.
            await gate.PassAsync(2 * bytes, new CallContext { IsFromPage = true, Cancellation = cancellation });
        }
        catch (EtcdException)
        {
            return false;
        }

        return TryHold(hold, Math.Max(bytes * Copies, DensestBytes), Stage.Complete);
    }

    private async ValueTask HoldArgumentsAsync(Hold hold, int characters, CancellationToken cancellation)
    {
        // A refusal would lose an event of the page. Other holds end within the time in which a message must arrive.
        while (!TryResize(hold, characters * DensestCopies, Stage.Complete))
        {
            await Task.Delay(WaitInterval, time, cancellation);
        }
    }

    /// <summary>The memory as one caller uses it.</summary>
    internal sealed class Account(MessageMemory memory, HubCaller caller) : IMessageMemory
    {
        public Hold NewHold() => new(memory, caller);

        IMessageHold IMessageMemory.NewHold() => NewHold();
    }

    internal sealed class Hold(MessageMemory memory, HubCaller caller) : IMessageHold
    {
        private volatile bool _isDisposed;

        public HubCaller Caller => caller;

        /// <summary>Changed only under the lock of the memory.</summary>
        public long Bytes { get; set; }

        /// <summary>Changed only under the lock of the memory.</summary>
        public bool IsComplete { get; set; }

        public bool IsDisposed => _isDisposed;

        /// <summary>Holds this much for a message that may be unfinished. Less than before always fits.</summary>
        public bool TryHold(long bytes) => bytes == Bytes || memory.TryHold(this, bytes, Stage.Unfinished);

        public bool TryHoldPieces(long bytes) => memory.TryHold(this, bytes, Stage.InPieces);

        public ValueTask<bool> TryHoldTextAsync(long bytes, CancellationToken cancellation) =>
            memory.TryHoldTextAsync(this, bytes, cancellation);

        public ValueTask HoldArgumentsAsync(int characters, CancellationToken cancellation) =>
            memory.HoldArgumentsAsync(this, characters, cancellation);

        public void Dispose()
        {
            _isDisposed = true;
            memory.TryResize(this, 0, Stage.Complete);
        }
    }
}

/// <summary>Who has opened a connection of a page or of the hub: a user, or an address while authentication is off.</summary>
internal sealed record HubCaller(string? User, string? Address);

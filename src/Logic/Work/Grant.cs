namespace WebEtcd.Logic.Work;

/// <summary>The bytes that the <see cref="Ledger"/> has given to one call, until it is disposed. They cover all its nested work.</summary>
/// <param name="bytes">0 for a call that is tried without memory.</param>
/// <param name="valueBytes">The budget of a value. It is the same for all kinds of work, so that no result depends on the kind.</param>
internal sealed class Grant(long bytes, long valueBytes, bool canGrow, Action release) : IDisposable
{
    /// <summary>A call may hold values of this size without memory from the ledger.</summary>
    public const int FreeBytes = 64 * 1024;

    /// <summary>Work holds up to this many large pieces, such as a value, its tree and its text.</summary>
    private const int Pieces = 3;

    private static readonly AsyncLocal<Grant?> OfCall = new();

    private Action? _release = release;

    /// <summary>The grant of the calling code. A task can outlive the call that has started it, and then has none.</summary>
    public static Grant? Current => OfCall.Value is { } grant && Volatile.Read(ref grant._release) is not null ? grant : null;

    public long Bytes => bytes;

    public long ValueBytes => valueBytes;

    /// <summary>Whether the work would get more bytes if it were repeated.</summary>
    public bool CanGrow => canGrow;

    /// <summary>Call it before a large piece is allocated, or at once afterwards if its size is not known.</summary>
    /// <exception cref="GrantTooSmallException">The work must be repeated with a larger grant.</exception>
    public static void Expect(long pieceBytes)
    {
        if (pieceBytes > FreeBytes && Current is { CanGrow: true } grant && pieceBytes > grant.Bytes / Pieces)
        {
            throw new GrantTooSmallException();
        }
    }

    /// <summary>Runs the body with this grant. Returns false if the body has outgrown it.</summary>
    /// <remarks>It returns instead of throwing, so that no exception keeps the values while the caller waits for a larger grant.</remarks>
    public async Task<(bool IsDone, T Result)> TryAsync<T>(Func<Task<T>> body)
    {
        OfCall.Value = this;
        try
        {
            return (true, await body());
        }
        catch (GrantTooSmallException)
        {
            return (false, default!);
        }
    }

    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}

/// <summary>Abandons work that has outgrown its <see cref="Grant"/>. It must pass every fallback.</summary>
internal sealed class GrantTooSmallException : Exception;

using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Messages;

namespace WebEtcd.Dashboard.Streams;

/// <summary>Collects the pieces of an argument that is too long for a message. After a refusal, it keeps only the reason. Thread-safe.</summary>
internal sealed class LongText : IDisposable
{
    /// <summary>The largest draft of 2 MiB. Blazor sends the text of a field twice, and each character can take an escape.</summary>
    public const int MaxJsonBytes = (8 << 20) + (64 << 10);

    /// <summary>An address with four keys of the longest spelling fits. Pages repeat their address in many links.</summary>
    public const int MaxAddressBytes = 128 << 10;

    /// <summary>As many as fit into one message. So only the strings of a long text are long, and it decodes into few objects.</summary>
    public const int MaxJsonTokens = IMessageMemory.MaxPageMessageBytes / 2;

    /// <summary>A page needs 282. Each piece is an object, which its bytes do not cover.</summary>
    public const int MaxPieces = 512;

    public const string NoMemory =
        "The member has no memory for so long a text now. Try again, use another member, or give the member more memory.";

    public const string TooLong = "The text is too long for the member. Shorten it.";
    public const string TooManyItems = "The page has sent too many items at once. Save or discard some drafts.";

    private readonly Lock _lock = new();
    private readonly List<byte[]> _pieces = [];
    private readonly IMessageHold? _hold;
    private readonly CountedTimeout _arrival;
    private int _bytes;
    private bool _isComplete;

    /// <param name="hold">Null on a host without a node, which counts no memory.</param>
    public LongText(IMessageHold? hold, TimeProvider time)
    {
        _hold = hold;
        _arrival = new CountedTimeout(IMessageMemory.MaxArrivalTime, time);
        _arrival.Expired.Register(() => RefusePieces(Late));
    }

    public static string Late { get; } =
        $"A long text has not reached the member within {IMessageMemory.MaxArrivalTime.TotalSeconds} s. Try again on a faster link.";

    public string? Refusal { get; private set; }

    public void Add(byte[] piece)
    {
        lock (_lock)
        {
            if (Refusal is not null)
            {
                return;
            }

            _bytes += piece.Length;
            _pieces.Add(piece);
            if (_bytes > MaxJsonBytes || _pieces.Count > MaxPieces)
            {
                RefusePieces(TooLong);
            }
            else if (_hold?.TryHoldPieces(_bytes) == false)
            {
                RefusePieces(NoMemory);
            }
        }
    }

    /// <summary>Returns the text, whose memory stays held; null with a <see cref="Refusal"/>.</summary>
    /// <param name="isJson">Otherwise the text is an address.</param>
    public async ValueTask<string?> ReadAsync(bool isJson, CancellationToken cancellation)
    {
        lock (_lock)
        {
            _isComplete = true;
            Refusal ??= !isJson && _bytes > MaxAddressBytes ? TooLong : null;
        }

        if (Refusal is null && _hold is not null && !await _hold.TryHoldTextAsync(_bytes, cancellation))
        {
            Refusal = NoMemory;
        }

        return Refusal is null ? Decode(isJson) : null;
    }

    public void Dispose()
    {
        _arrival.Dispose();
        _hold?.Dispose();
    }

    private static bool HasFewTokens(ReadOnlySpan<byte> json)
    {
        Utf8JsonReader reader = new(json);
        int tokens = 0;
        try
        {
            while (tokens <= MaxJsonTokens && reader.Read())
            {
                tokens++;
            }
        }
        catch (JsonException)
        {
            return false;
        }

        return tokens <= MaxJsonTokens;
    }

    private string? Decode(bool isJson)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>(_bytes);
        int position = 0;
        foreach (byte[] piece in _pieces)
        {
            piece.CopyTo(bytes, position);
            position += piece.Length;
        }

        _pieces.Clear();
        Refusal = isJson && !HasFewTokens(bytes) ? TooManyItems : null;
        return Refusal is null ? Encoding.UTF8.GetString(bytes) : null;
    }

    private void RefusePieces(string reason)
    {
        lock (_lock)
        {
            if (!_isComplete)
            {
                Refusal ??= reason;
                _pieces.Clear();
                Dispose();
            }
        }
    }
}

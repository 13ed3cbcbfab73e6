namespace WebEtcd.Logic.Messages;

/// <summary>The memory for the messages of one SignalR connection. A node sets it as a feature of each connection.</summary>
internal interface IMessageMemory
{
    /// <summary>The limit of a message of a page, which is SignalR's default.</summary>
    const int MaxPageMessageBytes = 32 * 1024;

    /// <summary>The key of the signed-in user's name among the items of a request. All connections of a user count together.</summary>
    const string UserItem = "webetcd:user";

    /// <summary>The time in which a large message, or all pieces of a text, must arrive.</summary>
    static TimeSpan MaxArrivalTime => TimeSpan.FromSeconds(30);

    /// <summary>Returns a hold without any bytes.</summary>
    IMessageHold NewHold();
}

/// <summary>The bytes of one message, until it is disposed. Each method replaces what was held before, unless it returns false.</summary>
internal interface IMessageHold : IDisposable
{
    /// <summary>Holds what has arrived of a long text.</summary>
    bool TryHoldPieces(long bytes);

    /// <summary>Holds what it takes to decode a long text that is complete.</summary>
    ValueTask<bool> TryHoldTextAsync(long bytes, CancellationToken cancellation);

    /// <summary>Waits for what it takes to decode the densest arguments of this length.</summary>
    ValueTask HoldArgumentsAsync(int characters, CancellationToken cancellation);
}

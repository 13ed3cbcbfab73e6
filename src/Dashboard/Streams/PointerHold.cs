namespace WebEtcd.Dashboard.Streams;

/// <summary>Keeps the rows of a live list in place while the pointer is on it, so that a click hits the row that the user aimed at.</summary>
internal sealed class PointerHold
{
    public const string Note = "Paused while you point at the list.";

    /// <summary>After this time without a change, a list follows again, so that a parked pointer does not stop it for good.</summary>
    private static readonly TimeSpan CalmTime = TimeSpan.FromSeconds(2);

    private long _version;
    private DateTimeOffset _changedAt;

    public bool IsPointed { get; private set; }

    public void Enter() => IsPointed = true;

    public void Leave() => IsPointed = false;

    /// <summary>Whether the pointer is on the list, and its content keeps changing. Call it before each update.</summary>
    /// <param name="version">Increases with each change that would move rows.</param>
    public bool Holds(long version, DateTimeOffset now)
    {
        if (version > _version)
        {
            _version = version;
            _changedAt = now;
        }

        return IsPointed && (now - _changedAt).Duration() < CalmTime;
    }
}

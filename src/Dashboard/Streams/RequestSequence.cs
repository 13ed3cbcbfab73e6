namespace WebEtcd.Dashboard.Streams;

/// <summary>Numbers the requests of one kind, so that a late answer never replaces that of a newer request. Use it on the thread that renders.</summary>
internal sealed class RequestSequence
{
    private int _latest;

    /// <summary>Outdates all earlier requests.</summary>
    public Request Begin() => new(this, ++_latest);

    public readonly struct Request(RequestSequence sequence, int number)
    {
        public bool IsLatest => sequence._latest == number;
    }
}

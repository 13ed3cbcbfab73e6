namespace WebEtcd.Peers.Links;

/// <summary>The URLs of a peer, which can change while links are connected. After a failed dial, the caller switches to the next URL.</summary>
internal sealed class PeerUrls(IReadOnlyList<Uri> urls)
{
    private volatile IReadOnlyList<Uri> _urls = urls;
    private volatile int _index;

    /// <summary>The URL to dial next; null if the peer has no URLs.</summary>
    public Uri? Current
    {
        get
        {
            IReadOnlyList<Uri> currentUrls = _urls;
            return currentUrls.Count == 0 ? null : currentUrls[(int)((uint)_index % (uint)currentUrls.Count)];
        }
    }

    public IReadOnlyList<Uri> All => _urls;

    public int Count => _urls.Count;

    public void SwitchToNext() => Interlocked.Increment(ref _index);

    public bool Contains(Uri url) => _urls.Contains(url);

    /// <summary>Returns true if the URLs have changed.</summary>
    public bool Replace(IReadOnlyList<Uri> urls)
    {
        if (urls.SequenceEqual(_urls))
        {
            return false;
        }

        _urls = urls;
        return true;
    }
}

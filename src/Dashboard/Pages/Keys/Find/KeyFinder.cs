using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Find;

/// <summary>One search for keys and its results.</summary>
internal sealed class KeyFinder(IKeyBrowserService browser, TimeProvider time)
{
    /// <summary>The search ends after this many matches.</summary>
    public const int MaxHits = 1000;

    private readonly List<FindHit> _hits = [];
    private readonly RefreshTiming _timing = new(time);

    public IReadOnlyList<FindHit> Hits => _hits;

    /// <summary>Number of keys searched so far.</summary>
    public long Searched { get; private set; }

    /// <summary>The revision that is searched; 0 before the first result.</summary>
    public long Revision { get; private set; }

    /// <inheritdoc cref="FindProgress.IsPartial"/>
    public bool IsPartial { get; private set; }

    public bool IsRunning { get; private set; } = true;

    /// <summary>The user stopped the search.</summary>
    public bool IsStopped { get; private set; }

    public EtcdError? Error { get; private set; }

    /// <summary>The search was fast enough to be repeated after every change of the store.</summary>
    public bool FollowsChanges => !IsRunning && !IsStopped && Error is null && _timing.IsCheap;

    /// <summary>Whether to repeat the search: it follows changes, and ended long enough ago.</summary>
    public bool IsDue => FollowsChanges && _timing.HasRested;

    /// <summary>Searches to the end, or until it is canceled. Calls <paramref name="changed"/> after each batch of results.</summary>
    public async Task RunAsync(KeysAddress address, Action changed, CallContext call)
    {
        long startedAt = time.GetTimestamp();
        FindChoice find = address.Find!;
        FindQuery query = new(find.InFolder ? address.Prefix : default(ReadOnlyMemory<byte>), find.Text, MaxHits)
        {
            IsPattern = find.IsPattern,
            MatchesWholeWords = find.IsWholeWord,
            MatchesFragments = true,
            InNames = find.InNames,
            InValues = find.InValues,
            Revision = address.Revision,
        };
        try
        {
            await foreach (FindProgress progress in browser.FindAsync(query, call))
            {
                _hits.AddRange(progress.Hits);
                (Searched, Revision, IsPartial) = (progress.SearchedKeys, progress.Revision, progress.IsPartial);
                changed();
            }
        }
        catch (EtcdException e)
        {
            Error = e.Error;
        }
        catch (OperationCanceledException) when (call.Cancellation.IsCancellationRequested)
        {
            IsStopped = true;
        }
        finally
        {
            _timing.End(startedAt);
            IsRunning = false;
        }
    }
}

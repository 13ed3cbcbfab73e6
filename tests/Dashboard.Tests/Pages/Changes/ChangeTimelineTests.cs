using System.Text;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Changes;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Pages.Changes;

public sealed class ChangeTimelineTests
{
    [Fact]
    public async Task A_late_response_does_not_replace_a_newer_one()
    {
        FakeStore store = new();
        store.Put("/config/a", "1");
        store.Put("/other", "1");
        SlowChanges changes = new(new FakeChangeLogService(store));
        ChangeTimeline timeline = new(changes, new ValueHistory(new FakeKeyValueService(store), Interpretation.Host.Ledger), TimeProvider.System);
        Task first = timeline.LoadAsync(new ChangesAddress("/config/"), CallContext.None);
        await timeline.LoadAsync(new ChangesAddress("/other"), CallContext.None);
        changes.Answer.SetResult();
        await first;
        Assert.Equal("/other", Encoding.UTF8.GetString(Assert.Single(Assert.Single(timeline.Groups!).Changes).Key.Span));
    }

    [Fact]
    public async Task The_list_stays_while_one_of_its_changes_is_opened()
    {
        FakeStore store = new();
        store.Put("/config/a", "1");
        SlowChanges changes = new(new FakeChangeLogService(store), answersFirst: true);
        ChangeTimeline timeline = new(changes, new ValueHistory(new FakeKeyValueService(store), Interpretation.Host.Ledger), TimeProvider.System);
        await timeline.LoadAsync(new ChangesAddress(), CallContext.None);
        ChangePlace place = Assert.Single(timeline.Groups!).Changes[0].Place;
        changes.Delay();
        Task opening = timeline.LoadAsync(new ChangesAddress { Open = place }, CallContext.None);
        Assert.Single(timeline.Groups!);
        changes.Answer.SetResult();
        await opening;
        Assert.NotNull(timeline.Opened);

        changes.Delay();
        Task filtering = timeline.LoadAsync(new ChangesAddress("/config/"), CallContext.None);
        Assert.Null(timeline.Groups);
        changes.Answer.SetResult();
        await filtering;
    }

    /// <summary>Holds back a response until the test releases it.</summary>
    private sealed class SlowChanges(IChangeLogService inner, bool answersFirst = false) : IChangeLogService
    {
        private bool _hasAnswered = answersFirst;

        public TaskCompletionSource Answer { get; private set; } = new();

        /// <summary>Holds back the next response.</summary>
        public void Delay() => (_hasAnswered, Answer) = (false, new TaskCompletionSource());

        public long CompactRevision => inner.CompactRevision;

        public ChangeOrigin? OriginOf(long revision) => inner.OriginOf(revision);

        public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => inner.RevisionAtAsync(time, context);

        public async ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
        {
            bool isFirst = !_hasAnswered;
            _hasAnswered = true;
            await (isFirst ? Answer.Task : Task.CompletedTask);
            return await inner.ListAsync(query, context);
        }
    }
}

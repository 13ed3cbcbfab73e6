using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

/// <summary>
/// Checks the records of a snapshot on another thread while the rest arrives, and passes each record to a visitor, so that the records are read once, while they are still in
/// memory. Also syncs each file, and writes its outline. Except for <see cref="WaitUntilChecked"/>, the methods are called by one thread at a time.
/// </summary>
internal sealed class ArrivalCheck : ILogRecordVisitor, IDisposable
{
    private const long StepBytes = 16 << 20;
    private const int MaxWaitingSteps = 8;

    private readonly SnapshotManifest _manifest;
    private readonly RevisionLayout _layout;
    private readonly OutlineFiles _outlines;
    private readonly IRevisionVisitor? _records;
    private readonly bool _inline;
    private readonly OutlineBuilder _outline;
    private readonly RecordChecker _checker;
    private readonly RevisionSet _seen = new();
    private readonly Queue<Task> _steps = new();
    private readonly object _progress = new();
    private Task _lastStep = Task.CompletedTask;
    private Task _lastSync = Task.CompletedTask;
    private long _scheduledUntil;
    private long _checkedUntil;
    private volatile Exception? _failure;
    private volatile bool _isStopping;

    /// <param name="records">Receives each record once, on the other thread; null for no visitor.</param>
    /// <param name="inline">Work on the caller's thread, for simulations.</param>
    internal ArrivalCheck(SnapshotManifest manifest, RevisionLayout layout, OutlineFiles outlines, IRevisionVisitor? records, bool inline)
    {
        _manifest = manifest;
        _layout = layout;
        _outlines = outlines;
        _records = records;
        _inline = inline;
        _outline = new OutlineBuilder(layout);
        _outline.Clear();
        _checker = new RecordChecker(_outline, ThrowIfStopping);
        _scheduledUntil = manifest.Begin;
        _checkedUntil = manifest.Begin;
    }

    /// <summary>
    /// The first reason why the snapshot cannot be used, if there is one: the sender's data is damaged, so that sending it again would not help, or this member's disk has failed.
    /// </summary>
    internal Exception? Failure => _failure;

    /// <summary>The outlines of the files that are checked.</summary>
    internal OutlineFiles Outlines => _outlines;

    /// <summary>Records with several parts. Their checksums are still to be verified, and <see cref="VisitParted"/> to be called.</summary>
    internal IReadOnlyList<UncheckedRecord> Parted => _checker.Parted;

    /// <summary>Makes the work end soon. Any thread may call it.</summary>
    internal void Stop()
    {
        _isStopping = true;
        Wake();
    }

    /// <summary>Blocks until all records before an address are checked. Throws if they cannot be used or are no longer wanted. Any thread may call it.</summary>
    internal void WaitUntilChecked(long address)
    {
        lock (_progress)
        {
            while (_checkedUntil < Math.Min(address, _manifest.End))
            {
                ThrowIfStopping();
                if (_failure is { } failure)
                {
                    throw failure;
                }

                Monitor.Wait(_progress);
            }
        }
    }

    internal void ThrowIfStopping()
    {
        if (_isStopping)
        {
            throw new StorageException($"the snapshot of entry {_manifest.AppliedIndex} is no longer wanted");
        }
    }

    /// <summary>Call this after the file was written up to an address.</summary>
    internal void Arrived(IDiskFile file, long end)
    {
        // Records do not cross pages. The end of a file is left to EndFile, so that its outline exists when it counts as checked.
        long completeEnd = end >> _layout.PageBits << _layout.PageBits;
        if (completeEnd - _scheduledUntil >= StepBytes && completeEnd % (1L << _layout.SegmentBits) != 0)
        {
            long begin = _scheduledUntil;
            _scheduledUntil = completeEnd;
            Schedule(() =>
            {
                Check(file, begin, completeEnd);
                SetChecked(completeEnd);
            });
        }
    }

    /// <summary>Call this after the last byte of a file was written. The file is closed when its data is durable and checked.</summary>
    /// <param name="missingBytes">How much of the snapshot is still to arrive.</param>
    internal void EndFile(IDiskFile file, int segment, long missingBytes)
    {
        long fileEnd = (segment + 1L) << _layout.SegmentBits;
        long begin = _scheduledUntil;
        _scheduledUntil = Math.Min(fileEnd, _manifest.End);
        long end = _scheduledUntil;
        Schedule(() =>
        {
            Check(file, begin, end);
            if (_failure is null && end == fileEnd)
            {
                _outlines.Write(segment, _outline, missingBytes);
            }

            _outline.Clear();
            SetChecked(end);
        });

        // A step of its own, so that the file is also closed after a failed check.
        Schedule(() => Sync(file));
    }

    /// <summary>Waits until all that has arrived is checked.</summary>
    internal void Wait() => _lastStep.Wait();

    /// <summary>Waits until all that has arrived is durable. Call it after <see cref="Wait"/>.</summary>
    internal void WaitForSync()
    {
        _lastSync.Wait();
        if (_failure is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Checks the format of a complete record with several parts, and passes it to the visitor.</summary>
    internal void VisitParted(Revision revision, ReadOnlySpan<byte> record)
    {
        RevisionCodec.ThrowIfDamaged(revision, record);
        if (_records is not null && _seen.Add(revision))
        {
            _records.Visit(RevisionCodec.ViewWithoutValue(revision, record));
        }
    }

    void ILogRecordVisitor.Visit(long address, in LogRecord record)
    {
        _checker.Visit(address, record);
        RevisionKey key = record.Key;
        if (_records is not null && key.Part == 0 && !record.Info.Invalid && RevisionCodec.PartCount(record.Value) == 1 && _seen.Add(key.Revision))
        {
            _records.Visit(RevisionCodec.ViewWithoutValue(key.Revision, record.Value));
        }
    }

    /// <summary>Ends the work, and closes the files that it still has.</summary>
    public void Dispose()
    {
        Stop();
        Wait();
        _lastSync.Wait();
    }

    private void Check(IDiskFile file, long begin, long end)
    {
        if (_failure is null)
        {
            // So the sync of the file has less to write.
            file.StartWriting(begin & ((1L << _layout.SegmentBits) - 1), end - begin);
            RawLog.Read(file, begin, end, _layout, this);
        }
    }

    private void SetChecked(long until)
    {
        lock (_progress)
        {
            _checkedUntil = _failure is null ? until : _checkedUntil;
        }

        Wake();
    }

    private void Wake()
    {
        lock (_progress)
        {
            Monitor.PulseAll(_progress);
        }
    }

    /// <summary>Makes a file durable and closes it, while the next one is checked. Waits for the sync of the previous file, so that the disk can keep up.</summary>
    private void Sync(IDiskFile file)
    {
        void SyncAndClose()
        {
            using (file)
            {
                if (_failure is null)
                {
                    file.Sync();
                }
            }
        }

        if (_inline)
        {
            SyncAndClose();
            return;
        }

        _lastSync.Wait();
        _lastSync = LongWork.RunAsync(() => Run(SyncAndClose));
    }

    /// <summary>Runs a step after all earlier ones. Waits if the check is far behind, because the data may no longer be in memory then.</summary>
    private void Schedule(Action step)
    {
        if (_inline)
        {
            Run(step);
            return;
        }

        _lastStep = _lastStep.ContinueWith(_ => Run(step), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        _steps.Enqueue(_lastStep);
        if (_steps.Count > MaxWaitingSteps)
        {
            _steps.Dequeue().Wait();
        }
    }

    private void Run(Action step)
    {
        try
        {
            step();
        }
        catch (Exception e)
        {
            _failure ??= e;
            Wake();
        }
    }
}

using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

public sealed class BackupFileReaderTests(SavedChains chains) : IClassFixture<SavedChains>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(RepeatedRead.MaxAttempts - 1, false, "abc", RepeatedRead.MaxAttempts)]
    [InlineData(RepeatedRead.MaxAttempts, false, null, RepeatedRead.MaxAttempts)]
    [InlineData(1, true, null, 1)]
    public async Task A_failed_read_is_repeated_unless_the_location_has_done_so(int failures, bool repeatsReads, string? keys, int expectedReads)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        string path = copy.PathOf(copy.PieceOf(3));
        int reads = 0;
        copy.Place = new FaultyPlace(copy.Place, (address, content) => address == path && ++reads <= failures ? FaultyPlace.Break(content) : content)
        {
            RepeatsReads = repeatsReads,
        };

        Assert.Equal(keys, (await copy.RestoreAsync()).Keys);
        Assert.Equal(expectedReads, reads);
    }

    [Theory]
    [InlineData(false, Verdict.Intact)]
    [InlineData(true, Verdict.NotRead)]
    internal async Task A_full_backup_that_is_replaced_between_two_attempts_is_not_read(bool isReplaced, Verdict expected)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        string path = copy.BackupOf(2);
        byte[] first = await File.ReadAllBytesAsync(isReplaced ? copy.BackupOf(1) : path, Cancellation);
        int reads = 0;
        copy.Intercept((_, content) => ++reads == 1 ? FaultyPlace.Break(content, instead: first) : content);
        var reader = new BackupFileReader(new ChainStore(copy.Place), key: null);

        FileVerdict verdict = await reader.JudgeBackupAsync(Path.GetFileName(path), start: null, Cancellation);

        Assert.Equal((expected, 2), (verdict.Kind, reads));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_piece_that_is_replaced_between_two_attempts_is_not_read(bool isReplaced)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        ChainFile piece = copy.PieceOf(3);
        byte[] first = await File.ReadAllBytesAsync(copy.PathOf(piece), Cancellation);
        var store = new ChainStore(copy.Place);
        if (isReplaced)
        {
            PieceHeader header = await new BackupFileReader(store, key: null).ReadHeaderAsync(piece, Cancellation);
            var buffer = new FrameBuffer();
            buffer.Add(FrameKind.Records, new CopiedRecords { Records = { new KeyValue { ModRevision = 3 } } });
            await store.SaveAsync(piece, header, new[] { buffer.Written }.ToAsyncEnumerable(), null, null, Cancellation);
        }

        int reads = 0;
        copy.Intercept((_, content) => ++reads == 1 ? FaultyPlace.Break(content, instead: first) : content);
        var reader = new BackupFileReader(new ChainStore(copy.Place), key: null);

        Exception? error = await Record.ExceptionAsync(async () => await reader.ReadAsync(piece, Cancellation).CountAsync(Cancellation));

        Assert.Equal(isReplaced ? $"{copy.PathOf(piece)} could not be read: it has changed between two attempts." : null, error?.Message);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_wrong_key_is_no_damage_and_is_tried_on_few_files()
    {
        ChainCopy copy = chains.Copy(isEncrypted: true);
        copy.Key = BackupKey.OfText("another secret");
        File.Delete(copy.BackupOf(1));
        ChainFile last = copy.PieceOf(4);
        for (ulong writer = 1; writer <= 10; writer++)
        {
            File.Copy(copy.PathOf(last), copy.PathOf(last with { Writer = writer }));
        }

        int reads = 0;
        copy.Intercept((address, content) =>
        {
            reads += address.EndsWith(".enc", StringComparison.Ordinal) ? 1 : 0;
            return content;
        });

        Assert.EndsWith("the encryption key is wrong, or the file was modified.", (await copy.RestoreAsync()).Refusal, StringComparison.Ordinal);
        Assert.Equal(1 + BackupFileReader.MaxKeyProbes, reads);
        ChainReport list = await copy.ListAsync(CheckScope.All);
        Assert.Contains("not checked for damage", list.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("move", list.Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_unencrypted_piece_in_an_encrypted_chain_fails_the_list_as_it_fails_the_restore()
    {
        ChainCopy copy = chains.Copy(isEncrypted: true);
        ChainFile piece = copy.PieceOf(3);
        var store = new ChainStore(copy.Place);
        var buffer = new FrameBuffer();
        await foreach (CopiedRecords message in new BackupFileReader(store, copy.Key).ReadAsync(piece, Cancellation).OfType<CopiedRecords>())
        {
            buffer.Add(FrameKind.Records, message);
        }

        await store.SaveAsync(piece with { IsEncrypted = false }, new PieceHeader(), new[] { buffer.Written }.ToAsyncEnumerable(), null, null, Cancellation);
        File.Delete(copy.PathOf(piece));

        Assert.Null((await copy.RestoreAsync()).Keys);
        Assert.StartsWith("--at latest: fails", (await copy.ListAsync(CheckScope.Latest)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_piece_with_valid_checksums_but_without_its_records_fails_the_list_as_it_fails_the_restore()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        await new ChainStore(copy.Place).SaveAsync(
            copy.PieceOf(4), new PieceHeader(), AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), key: null, onRead: null, Cancellation);

        Assert.Contains("is damaged: it ends with revision 3", (await copy.RestoreAsync()).Refusal, StringComparison.Ordinal);
        Assert.StartsWith("--at latest: fails", (await copy.ListAsync(CheckScope.Latest)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false, "no space")]
    [InlineData(true, "Check the local disk")]
    public async Task An_error_of_the_local_disk_is_no_verdict(bool flipsBit, string words)
    {
        ChainCopy copy = chains.Copy(isEncrypted: true);
        var disk = new SimulatedDisk { Capacity = flipsBit ? 1L << 40 : 1L << 20, FlipsNextRead = flipsBit };
        disk.CreateDirectory("/scratch");
        copy.Scratch = new ScratchFiles(disk, "/scratch");
        string older = copy.BackupOf(1);
        copy.Intercept((address, content) => address == older ? throw new InvalidOperationException("the restore goes around a file") : content);

        string refusal = (await copy.RestoreAsync()).Refusal;

        Assert.Contains(words, refusal, StringComparison.Ordinal);
        Assert.DoesNotMatch("damaged|other files", refusal);
    }

    [Fact]
    public async Task A_restore_takes_the_small_pieces_beside_a_damaged_merged_one_only_if_they_reach_its_end()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        ChainFile last = copy.PieceOf(4);
        await File.WriteAllTextAsync(copy.PathOf(last with { From = copy.PieceOf(3).From }), "damaged", Cancellation);
        Assert.Equal("ab", (await copy.RestoreAsync("3")).Keys);

        File.Delete(copy.PathOf(last));

        Assert.Contains("--at 3@", (await copy.RestoreAsync("3")).Refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_offers_no_state_after_the_wanted_one()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        await File.WriteAllTextAsync(copy.BackupOf(1), "damaged", Cancellation);

        Assert.EndsWith("reach no earlier state.", (await copy.RestoreAsync("1")).Refusal, StringComparison.Ordinal);
        Assert.Equal("abc", (await copy.RestoreAsync()).Keys);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_restore_of_a_time_says_to_try_again()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        ChainFile last = copy.PieceOf(4);
        string time = BackupPosition.TextOf(last.To.TimeMs);
        Assert.Equal("abc", (await copy.RestoreAsync(time)).Keys);

        copy.Intercept((address, content) => address == copy.PathOf(last) ? FaultyPlace.Break(content) : content);

        Assert.Matches(@"could not be read: the connection broke\. Try again\.(.|\n)*--at 3@", (await copy.RestoreAsync(time)).Refusal);
    }

    [Fact]
    public async Task A_file_that_was_not_read_behind_a_damaged_one_is_no_reason_to_try_again()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        await File.WriteAllTextAsync(copy.PathOf(copy.PieceOf(3)), "damaged", Cancellation);
        string last = copy.PathOf(copy.PieceOf(4));
        copy.Intercept((address, content) => address == last ? FaultyPlace.Break(content) : content);

        Assert.Contains("can be restored only up to revision 2", Assert.Single((await copy.DoctorAsync()).Faults).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_does_not_promise_the_end_of_a_chain_whose_unread_file_comes_before_a_damaged_one()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        await File.WriteAllTextAsync(copy.PathOf(copy.PieceOf(4)), "damaged", Cancellation);
        string unread = copy.PathOf(copy.PieceOf(3));
        copy.Intercept((address, content) => address == unread ? FaultyPlace.Break(content) : content);

        Assert.StartsWith("--at latest: fails, since", (await copy.ListAsync(CheckScope.Latest)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FileCheck.MaxListings - 1, 2)]
    [InlineData(FileCheck.MaxListings, 1)]
    public async Task Doctor_lists_again_before_it_gives_up_a_full_backup(int misses, long revision)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        string newer = copy.BackupOf(2);
        Directory.Delete(Path.Combine(copy.Directory, ChainStore.Folder), recursive: true);
        copy.Intercept((address, content) => address == newer && misses-- > 0 ? FaultyPlace.Fail(content, new FileNotFoundException()) : content);

        Assert.Equal(revision, Assert.Single((await copy.DoctorAsync()).Copies).Summary.Revision);
    }

    [Fact]
    public async Task Doctor_says_to_try_a_full_backup_again_and_offers_the_older_one()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        (string older, string newer) = (copy.BackupOf(1), copy.BackupOf(2));
        Directory.Delete(Path.Combine(copy.Directory, ChainStore.Folder), recursive: true);
        copy.Intercept((address, content) => address == newer ? FaultyPlace.Break(content) : content);

        CopyListing doctor = await copy.DoctorAsync();

        Assert.Equal(older, Assert.Single(doctor.Copies).Name);
        Assert.Contains($"{newer} could not be read: the connection broke. Try again.", Assert.Single(doctor.Faults).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, "^Its newest intact backup is OLD.$")]
    [InlineData(true, false, "^NEW could not be read: .* Try the restore with that backup first. The older backup OLD is intact.$")]
    [InlineData(true, true, "^NEW could not be read: .* The restore tries that backup again")]
    public async Task A_damaged_member_passes_over_a_damaged_backup_but_names_one_that_was_not_read(bool isUnread, bool isAlone, string pattern)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        (string older, string newer) = (copy.BackupOf(1), copy.BackupOf(2));
        await File.WriteAllTextAsync(newer, "damaged", Cancellation);
        copy.Intercept((address, content) => isUnread && address == newer ? FaultyPlace.Break(content) : content);
        string[] names = [Path.GetFileName(newer), Path.GetFileName(older)];

        (string? address, string? sentence) = await AdvisedBackup.ChooseAsync(copy.Place, key: null, isAlone ? names[..1] : names, Cancellation);

        Assert.Equal(isAlone ? newer : older, address);
        Assert.Matches(pattern, sentence!.Replace(older, "OLD", StringComparison.Ordinal).Replace(newer, "NEW", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Notes_that_cannot_be_listed_stop_a_member_but_no_restore()
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        copy.Place = new FaultyPlace(copy.Place, (_, content) => content)
        {
            IsUnlistable = address => address.EndsWith(NoteStore.Folder, StringComparison.Ordinal),
        };

        Assert.Equal("abc", (await copy.RestoreAsync()).Keys);
        Assert.Equal("a backup note could not be read; try again", (await copy.ListAsync(CheckScope.Latest)).Failure);
        Assert.Equal(4, Assert.Single((await copy.DoctorAsync()).Copies).Summary.Revision);
        await Assert.ThrowsAnyAsync<IOException>(() => new NoteStore(copy.Place).ListAsync(Cancellation));
    }

    [Theory]
    [InlineData(NoteStore.MaxUnreadNotes - 1, true)]
    [InlineData(NoteStore.MaxUnreadNotes, false)]
    public async Task After_a_few_failed_notes_the_others_are_left_out_but_a_failure_is_not_remembered(int failedCount, bool readsOthers)
    {
        ChainCopy copy = chains.Copy(isEncrypted: false);
        string first = copy.Notes()[0];
        string[] failing = [.. Enumerable.Range(0, failedCount).Select(number => Path.Combine(Path.GetDirectoryName(first)!, $"0{number}.json"))];
        Array.ForEach(failing, path => File.Copy(first, path));
        copy.Intercept((address, content) => failing.Contains(address) ? FaultyPlace.Break(content) : content);
        var notes = new NoteStore(copy.Place);

        NoteListing listing = await notes.ListReadableAsync(Cancellation);

        Assert.Equal((failedCount, readsOthers), (listing.Unusable.Count, listing.Notes.Count > 0));
        await Assert.ThrowsAnyAsync<IOException>(() => notes.ListAsync(Cancellation));
        failing = [];
        Assert.Equal(copy.Notes().Length, (await notes.ListAsync(Cancellation)).Count);
    }
}

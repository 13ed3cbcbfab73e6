using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli.Folders;

/// <summary>A plan as lines for people.</summary>
internal static class DiffText
{
    /// <summary>The last line has the counts, and ends with the revision.</summary>
    public static IEnumerable<string> LinesOf(FolderPlan plan, string folder, bool hasColors)
    {
        foreach (PlanKey key in plan.Keys)
        {
            string marks = string.Join(", ", MarksOf(key).OfType<string>());
            string line = $"{(key.IsWrite ? key.Action : "keep")} {key.Name}{(marks.Length > 0 ? $" ({marks})" : "")}";
            yield return AnswerText.Paint(line, AnswerText.Bold, hasColors);
            foreach (string difference in key.IsWrite || key.Action == "keep" ? key.Entry.DiffLinesOf(hasColors) : [])
            {
                yield return difference;
            }
        }

        if (plan.Answer.TryGetProperty("steps", out JsonElement steps) && steps.NumberOf("count") > 1)
        {
            yield return $"The change takes {steps.TextOf("count")} revisions. {steps.TextOf("detail")}";
        }

        if (plan.RestoredRevision is { } restored)
        {
            yield return $"The target is revision {Units.Ordinal(restored)}.";
        }

        yield return $"{(plan.Differs ? CountsOf(plan) : "No changes")} in {AnswerText.Escape(folder)} at revision {Units.Ordinal(plan.Revision)}";
    }

    private static string CountsOf(FolderPlan plan)
    {
        int kept = plan.Keys.Count(key => !key.IsWrite && !key.IsSpared);
        return $"{plan.Count("create")} to create, {plan.Count("update")} to update, {plan.Count("delete")} to delete"
            + (kept > 0 ? $", {kept} kept although different" : "");
    }

    private static string?[] MarksOf(PlanKey key) =>
    [
        key.File is { IsUntracked: true } ? "untracked" : null,
        key.Entry.TextOf("breaks") is { Length: > 0 } format
            ? $"{(key.Entry.IsSet("unchecked") ? "too long to check as" : "invalid")} {format}"
            : null,
        key.Entry.TextOf("looksInvalid") is { Length: > 0 } named ? $"looks like invalid {named}" : null,
        key.Entry.IsSet("hasLease") ? "has a lease" : null,
        key.Action switch
        {
            _ when key.IsWrite || key.Action == "keep" => null,
            "leased" => key.Entry.IsSet("lock") ? "belongs to a lock or an election" : "has a lease",
            "leaseEnded" => "its lease has ended",
            "lockReleased" => "its lock was released",
            _ => key.Action,
        },
    ];
}

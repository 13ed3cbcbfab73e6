using Microsoft.AspNetCore.Components;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Pages.Keys.Bulk;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Keys;

/// <summary>The form of a bulk action that is open on the Keys page.</summary>
/// <param name="Scope">The keys of the action; null if the form reads them from the address of the page.</param>
public sealed record BulkForm(BulkAction Action, KeyScope? Scope)
{
    /// <summary>The address of the page names the form, so it closes when the address changes.</summary>
    public bool IsAddressed { get; private init; }

    /// <summary>The search whose results the action is for; null for none.</summary>
    public FindChoice? Find { get; init; }

    public string Title { get; private init; } = Action switch
    {
        BulkAction.Delete => "Delete keys",
        BulkAction.Copy => "Copy or move keys",
        BulkAction.Promote => "Promote keys",
        BulkAction.Compare => "Compare keys",
        BulkAction.Restore => "Restore a folder",
        BulkAction.Replace => "Find and replace",
        BulkAction.Import => "Import keys",
        _ => "Export keys",
    };

    /// <summary>Returns the form that the address of the page names, or null, and the folder that the page shows around it.</summary>
    internal static (BulkForm? Form, KeysAddress Address) Of(NavigationManager navigation)
    {
        string address = navigation.Uri;
        if (PageLinks.IsOpen(navigation, PageLinks.Copy))
        {
            var copy = CopyAddress.Parse(address);
            BulkForm copyForm = Addressed(copy.Promotes ? BulkAction.Promote : BulkAction.Copy);
            return (copy is { Removes: true, Promotes: false } ? copyForm with { Title = "Rename a folder" } : copyForm, FolderOf(copy.From));
        }

        if (PageLinks.IsOpen(navigation, PageLinks.Diff))
        {
            return (Addressed(BulkAction.Compare), FolderOf(DiffAddress.Parse(address).Prefix));
        }

        if (PageLinks.IsOpen(navigation, PageLinks.Restore))
        {
            var restore = RestoreAddress.Parse(address);
            byte[] prefix = KeyText.Parse(restore.Prefix);
            BulkForm form = Addressed(BulkAction.Restore);
            return restore.IsUndo
                ? (form with { Title = restore.Run is null ? "Undo a change" : restore.Finishes ? "Finish a bulk operation" : "Undo a bulk operation" }, FolderOf(prefix))
                : (form, FolderOf(restore.IsAnyPrefix ? prefix : KeyFolder.Of(prefix)));
        }

        BulkForm? fileForm = address.EndsWith(PageLinks.Import, StringComparison.Ordinal) ? Addressed(BulkAction.Import)
            : address.EndsWith(PageLinks.Export, StringComparison.Ordinal) ? Addressed(BulkAction.Export)
            : null;
        return (fileForm, KeysAddress.Parse(address));
    }

    /// <summary>The address of an action; null if no address can describe it, such as for selected rows.</summary>
    internal static string? LinkOf(BulkAction action, KeyScope scope)
    {
        CopyAddress copy = new(scope.Folder, []);
        return action switch
        {
            BulkAction.Compare when scope.Revision > 0 => new DiffAddress(scope.Folder, scope.Revision, 0, null).Link,
            BulkAction.Compare => new DiffAddress(scope.Folder, 0, 0, null) { Source = scope.Folder.Length > 0 ? DiffSource.Folder : null }.Link,
            BulkAction.Restore => new RestoreAddress(KeyText.Format(scope.Folder), scope.Revision > 0 ? FormattableString.Invariant($"{scope.Revision}") : "").Link,
            BulkAction.Rename => (copy with { Removes = true, KeepsLeases = true }).Link,
            BulkAction.Promote when scope.IsWholeFolder => (copy with { Promotes = true }).Link,
            BulkAction.Copy when scope.IsWholeFolder => copy.Link,
            _ => null,
        };
    }

    private static BulkForm Addressed(BulkAction action) => new(action, null) { IsAddressed = true };

    private static KeysAddress FolderOf(byte[] prefix) => KeysAddress.OfFolder(KeyFolder.Containing(prefix));
}
